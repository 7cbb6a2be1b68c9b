package dev.queencell.broker.writer.state;

import dev.queencell.broker.engine.TenantTotals;
import dev.queencell.broker.store.TenantSummary;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The tenants that have queues. A <em>resident</em> tenant has them in memory; of an
 * <em>absent</em> tenant memory has only the summary. Any thread may read the absent tenants; all
 * else is for the writer's thread.
 */
public final class Presence {
  private final TenantSums sums;
  private final Map<UUID, TenantSummary> absent = new ConcurrentHashMap<>();

  /** The tenant that was used longest ago comes first. */
  private final Map<UUID, Resident> residents = new LinkedHashMap<>(16, 0.75f, true);

  /** A tenant in memory. */
  public static final class Resident {
    public final UUID tenant;
    public long usedMicros;

    /** The background has loaded the tenant, and no request has come since. */
    public boolean isUnasked;

    /** Silence alone does not unload the tenant before this time. */
    public long staysUntilMicros;

    /** When the tenant came back with a backlog that no sample has seen meanwhile; else 0. */
    public long returnedMicros;

    Resident(UUID tenant, long usedMicros) {
      this.tenant = tenant;
      this.usedMicros = usedMicros;
    }
  }

  Presence(TenantSums sums) {
    this.sums = sums;
  }

  /** The summaries of the absent tenants. */
  public Map<UUID, TenantSummary> absent() {
    return Collections.unmodifiableMap(absent);
  }

  /** The summary of an absent tenant; null for any other. */
  public TenantSummary summary(UUID tenant) {
    return absent.get(tenant);
  }

  public boolean isAbsent(UUID tenant) {
    return absent.containsKey(tenant);
  }

  /** The resident tenants, the one that was used longest ago first. */
  public Collection<Resident> residents() {
    return residents.values();
  }

  /** Notes that a tenant is in use; returns null for one that is not resident. */
  public Resident use(UUID tenant, long nowMicros) {
    var resident = residents.get(tenant);
    if (resident != null) {
      resident.usedMicros = nowMicros;
      resident.isUnasked = false;
    }
    return resident;
  }

  /** Notes a tenant of which a queue has come into memory. */
  void enter(UUID tenant, long nowMicros) {
    residents.computeIfAbsent(tenant, _ -> new Resident(tenant, nowMicros));
  }

  /** Notes a tenant that has no queue in memory any more; a null summary for one without queues. */
  public void leave(UUID tenant, TenantSummary summary) {
    residents.remove(tenant);
    replace(tenant, summary);
  }

  /**
   * Sets the summary that counts in a tenant's sums in the place of its queues; null once these
   * have been loaded.
   */
  public void replace(UUID tenant, TenantSummary summary) {
    count(tenant, summary, 1);
    count(tenant, summary == null ? absent.remove(tenant) : absent.put(tenant, summary), -1);
  }

  private void count(UUID tenant, TenantSummary summary, int sign) {
    if (summary != null && summary.isKnown()) {
      sums.add(
          tenant,
          new TenantTotals(sign * summary.groups(), sign * summary.deadLetters().bytes(), 0));
    }
  }
}
