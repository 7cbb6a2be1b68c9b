package dev.queencell.broker.writer.state;

import dev.queencell.broker.engine.TenantTotals;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** What each tenant has beside its messages and entries, for its quotas. Thread-safe. */
public final class TenantSums {
  private final Map<UUID, TenantTotals> sums = new ConcurrentHashMap<>();

  public TenantTotals of(UUID tenant) {
    return sums.getOrDefault(tenant, TenantTotals.NONE);
  }

  /** The tenants that have any of these. */
  public Set<UUID> tenants() {
    return Collections.unmodifiableSet(sums.keySet());
  }

  /** The sums of all tenants together. */
  public TenantTotals total() {
    return sums.values().stream().reduce(TenantTotals.NONE, TenantTotals::plus);
  }

  void addGroups(UUID tenant, long more) {
    add(tenant, new TenantTotals(more, 0, 0));
  }

  void addDeadLetterBytes(UUID tenant, long more) {
    add(tenant, new TenantTotals(0, more, 0));
  }

  public void addTraceBytes(UUID tenant, long more) {
    add(tenant, new TenantTotals(0, 0, more));
  }

  void add(UUID tenant, TenantTotals more) {
    sums.compute(
        tenant,
        (_, before) -> {
          var sum = before == null ? more : before.plus(more);
          return sum.equals(TenantTotals.NONE) ? null : sum;
        });
  }
}
