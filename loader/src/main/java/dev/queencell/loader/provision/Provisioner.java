package dev.queencell.loader.provision;

import dev.queencell.loader.provision.ControlPlane.Tenant;
import dev.queencell.platform.token.Sha256;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/**
 * Creates N test tenants in the tenant-state service, and keeps their API keys in the tenants file.
 * A run creates missing tenants, replaces keys that are no longer accepted, and on request moves
 * tenants to another plan. Keys are saved soon after they are issued, also when a later step fails.
 * A key whose plain text was lost can't be recovered, so its tenant gets a new one.
 */
record Provisioner(
    ControlPlane control,
    Path file,
    String prefix,
    String plan,
    String cell,
    Consumer<String> progress,
    BooleanSupplier interrupted) {
  private static final String KEY_NAME = "loader";

  private static final long SAVE_PAUSE_NANOS_MIN = 200_000_000;

  /**
   * The file is written whole, so the pause after a write is this many times what the write took.
   */
  private static final int SAVE_PAUSE_FACTOR = 10;

  /**
   * How many test tenants a provisioning run has created, given a new API key, and left unchanged.
   */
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
    IntPredicate isUsable =
        i -> held.containsKey(i) && (prefix + i).equals(clusterByKey.get(held.get(i).apiKey()));
    var wanted = IntStream.range(0, count).filter(isUsable.negate()).boxed().toList();
    int heldBefore = held.size();
    int made = makeUsable(wanted, held, count);
    int created = held.size() - heldBefore;
    return new Outcome(created, made - created, count - wanted.size());
  }

  /** Gives tenants a key, in {@code held} and in the file; returns how many before an interrupt. */
  private int makeUsable(List<Integer> wanted, Map<Integer, BenchTenant> held, int count)
      throws IOException {
    int made = 0;
    int saved = 0;

    long saveAt = System.nanoTime() + SAVE_PAUSE_NANOS_MIN;
    try {
      while (made < wanted.size() && !interrupted.getAsBoolean()) {
        int end = Math.min(wanted.size(), made + ControlPlane.BOOTSTRAPS_MAX);
        var slugs = wanted.subList(made, end).stream().map(index -> prefix + index).toList();
        for (var tenant : control.bootstrapAll(slugs, plan, cell, KEY_NAME)) {
          held.put(wanted.get(made), withKey(wanted.get(made), tenant));
          made++;
        }
        long began = System.nanoTime();
        if (began - saveAt > 0) {
          TenantsFile.write(file, List.copyOf(held.values()));
          saved = made;
          long ended = System.nanoTime();
          saveAt = ended + Math.max(SAVE_PAUSE_NANOS_MIN, SAVE_PAUSE_FACTOR * (ended - began));
          progress.accept("%d of %d tenants".formatted(count - wanted.size() + made, count));
        }
      }
    } finally {
      if (saved < made) {
        TenantsFile.write(file, List.copyOf(held.values()));
      }
    }
    return made;
  }

  /**
   * Records in the file on which plans the first {@code count} tenants are.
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

  private BenchTenant withKey(int index, Tenant made) {
    var slug = prefix + index;
    // An existing tenant keeps its keys, whose text can't be recovered, so it gets another one.
    var apiKey =
        made.apiKey().isEmpty()
            ? control.issueKey(made.clusterId(), KEY_NAME + "-" + System.currentTimeMillis())
            : made.apiKey();
    if (apiKey.isEmpty()) {
      throw new IllegalStateException(
          "the tenant-state service returned no API key for tenant " + slug);
    }
    return new BenchTenant(
        index, slug, slug, made.clusterId(), made.brokerTenantUuid(), apiKey, null);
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
