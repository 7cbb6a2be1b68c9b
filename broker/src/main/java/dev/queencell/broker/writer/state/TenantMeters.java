package dev.queencell.broker.writer.state;

import dev.queencell.broker.engine.Metering;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Counters per tenant since the process started, over all terms, for the metrics pages. The first
 * {@link #TENANTS_MAX} tenants have counters of their own, all others share one set: so their
 * memory is bounded, and no counter ever goes back. Thread-safe.
 */
public final class TenantMeters {
  /** Tenants with counters of their own, at about 150 bytes each. */
  static final int TENANTS_MAX = 100_000;

  /** The label of the tenants that share one set of counters. */
  static final String OTHER = "other";

  private final Map<UUID, Counters> own = new ConcurrentHashMap<>();
  private final Counters other = new Counters();

  enum Count {
    PUSH_REQUESTS,
    PUSH_MESSAGES,
    POP_MESSAGES,
    ACKS_SUCCEEDED,
    ACKS_FAILED,
    DEAD_LETTERS
  }

  /** One tenant's counters. */
  static final class Counters {
    private final AtomicLongArray values = new AtomicLongArray(Count.values().length);

    @SuppressWarnings("EnumOrdinal") // The array is never stored.
    void add(Count count, long more) {
      values.addAndGet(count.ordinal(), more);
    }

    @SuppressWarnings("EnumOrdinal") // As above.
    private long get(Count count) {
      return values.get(count.ordinal());
    }

    Metering.TenantCounts read() {
      return new Metering.TenantCounts(
          get(Count.PUSH_REQUESTS),
          get(Count.PUSH_MESSAGES),
          get(Count.POP_MESSAGES),
          get(Count.ACKS_SUCCEEDED),
          get(Count.ACKS_FAILED),
          get(Count.DEAD_LETTERS));
    }
  }

  /** The counters of a tenant; asked once per queue, then kept with it. */
  synchronized Counters of(UUID tenant) {
    return own.size() < TENANTS_MAX
        ? own.computeIfAbsent(tenant, key -> new Counters())
        : own.getOrDefault(tenant, other);
  }

  /** All series by label. */
  public Map<String, Metering.TenantCounts> read() {
    var all = new HashMap<String, Metering.TenantCounts>();
    own.forEach((tenant, counters) -> all.put(tenant.toString(), counters.read()));
    if (own.size() >= TENANTS_MAX) {
      all.put(OTHER, other.read());
    }
    return all;
  }
}
