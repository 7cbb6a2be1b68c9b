package dev.queencell.loader.provision;

import dev.queencell.client.ControlPlane;
import dev.queencell.http.token.Sha256;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Gatherers;

/**
 * Brings the tenants file and the tenant-state service to the same N tenants. A run creates what is
 * missing, replaces keys that are no longer accepted and leaves everything else alone; keys reach
 * the file soon after they are made, also when a later step fails. A key whose plain text was lost
 * can't be had again, so its tenant gets another one.
 */
public record Provisioner(
    ControlPlane control,
    Path file,
    String prefix,
    String plan,
    String cell,
    Consumer<String> progress,
    BooleanSupplier interrupted) {
  private static final String KEY_NAME = "loader";

  /** Writing the file after each of thousands of keys would cost more than making them. */
  private static final long SAVE_EVERY_NANOS = 200_000_000;

  /** The numbers of tenants that a run created, gave a new key, and left alone. */
  public record Outcome(int created, int rekeyed, int kept) {}

  /**
   * Makes tenants {@code prefix0 … prefix(count-1)} usable.
   *
   * @throws IOException when the file can't be read or written, or holds another prefix's tenants
   */
  public Outcome provision(int count) throws IOException {
    var held = new TreeMap<Integer, BenchTenant>();
    for (var tenant : TenantsFile.read(file)) {
      if (!tenant.tenant().equals(prefix + tenant.index())) {
        throw new IOException(
            "%s holds tenant '%s'; with prefix '%s' use another file"
                .formatted(file, tenant.tenant(), prefix));
      }
      held.put(tenant.index(), tenant);
    }
    var clusterByKey = acceptedKeys(held);
    int kept = 0;
    int rekeyed = 0;
    int created = 0;
    long savedAt = System.nanoTime();
    boolean dirty = false;
    try {
      for (int i = 0; i < count && !interrupted.getAsBoolean(); i++) {
        var slug = prefix + i;
        var old = held.get(i);
        if (old != null && slug.equals(clusterByKey.get(old.apiKey()))) {
          kept++;
          continue;
        }
        held.put(i, makeUsable(i, slug));
        dirty = true;
        if (old == null) {
          created++;
        } else {
          rekeyed++;
        }
        if (System.nanoTime() - savedAt > SAVE_EVERY_NANOS) {
          TenantsFile.write(file, List.copyOf(held.values()));
          savedAt = System.nanoTime();
          dirty = false;
          progress.accept("%d of %d tenants".formatted(i + 1, count));
        }
      }
    } finally {
      if (dirty) {
        TenantsFile.write(file, List.copyOf(held.values()));
      }
    }
    return new Outcome(created, rekeyed, kept);
  }

  /**
   * Notes in the file on which plans the first {@code count} tenants are.
   *
   * @param move whether tenants on other plans are put on {@link #plan}
   * @return how many of the tenants are on each plan afterwards
   */
  public Map<String, Integer> settlePlans(int count, boolean move) throws IOException {
    var plans = control.plansOfClusters();
    var before = TenantsFile.read(file);
    var after = new ArrayList<BenchTenant>();
    var counts = new TreeMap<String, Integer>();
    for (var tenant : before) {
      var found = plans.get(tenant.cluster());
      if (tenant.index() < count && found != null) {
        if (move && !found.equals(plan) && !interrupted.getAsBoolean()) {
          control.setPlan(tenant.clusterId(), plan);
          found = plan;
        }
        counts.merge(found, 1, Integer::sum);
      }
      after.add(tenant.onPlan(found));
    }
    if (!after.equals(before)) {
      TenantsFile.write(file, after);
    }
    return counts;
  }

  private BenchTenant makeUsable(int index, String slug) {
    var made = control.bootstrap(slug, plan, cell, KEY_NAME);
    // A tenant that was there keeps its keys, whose text nobody can tell any more: it gets another.
    var apiKey =
        made.apiKey().isEmpty()
            ? control.issueKey(made.clusterId(), KEY_NAME + "-" + System.currentTimeMillis())
            : made.apiKey();
    if (apiKey.isEmpty()) {
      throw new IllegalStateException("the state service gave no key for tenant " + slug);
    }
    return new BenchTenant(index, slug, slug, made.clusterId(), made.brokerTenantUuid(), apiKey);
  }

  /** Plain keys that are still accepted, with the cluster that each opens. */
  private Map<String, String> acceptedKeys(Map<Integer, BenchTenant> held) {
    var keyByHash = new HashMap<String, String>();
    held.values().forEach(t -> keyByHash.put(Sha256.hex(t.apiKey()), t.apiKey()));

    var accepted = new HashMap<String, String>();
    keyByHash.keySet().stream()
        .gather(Gatherers.windowFixed(ControlPlane.KEY_HASHES_MAX))
        .flatMap(hashes -> control.checkKeys(hashes).entrySet().stream())
        .forEach(row -> accepted.put(keyByHash.get(row.getKey()), row.getValue()));
    return accepted;
  }
}
