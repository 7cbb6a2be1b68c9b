package dev.queencell.broker.writer;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** What each tenant has beside its messages and entries, for its quotas. Thread-safe. */
public final class TenantSums {
  private final Map<UUID, Sum> sums = new ConcurrentHashMap<>();

  /**
   * The sums of one tenant.
   *
   * @param groups named groups, each once for every queue that it reads
   */
  public record Sum(long groups, long deadLetterBytes, long traceBytes) {
    public static final Sum NONE = new Sum(0, 0, 0);

    private Sum plus(Sum more) {
      return new Sum(
          groups + more.groups,
          deadLetterBytes + more.deadLetterBytes,
          traceBytes + more.traceBytes);
    }
  }

  public Sum of(UUID tenant) {
    return sums.getOrDefault(tenant, Sum.NONE);
  }

  /** The tenants that have any of these. */
  public Set<UUID> tenants() {
    return Collections.unmodifiableSet(sums.keySet());
  }

  /** The sums of all tenants together. */
  public Sum total() {
    return sums.values().stream().reduce(Sum.NONE, Sum::plus);
  }

  void addGroups(UUID tenant, long more) {
    add(tenant, new Sum(more, 0, 0));
  }

  void addDeadLetterBytes(UUID tenant, long more) {
    add(tenant, new Sum(0, more, 0));
  }

  public void addTraceBytes(UUID tenant, long more) {
    add(tenant, new Sum(0, 0, more));
  }

  private void add(UUID tenant, Sum more) {
    sums.merge(tenant, more, Sum::plus);
    sums.remove(tenant, Sum.NONE);
  }
}
