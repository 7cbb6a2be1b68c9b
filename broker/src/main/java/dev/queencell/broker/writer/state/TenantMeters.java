package dev.queencell.broker.writer.state;

import dev.queencell.broker.engine.Metering;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counters per tenant since the process started, over all terms, for the metrics pages. The first
 * {@link #TENANTS_MAX} tenants have counters of their own, all others share one set: so their
 * memory is bounded, and no counter ever goes back. Thread-safe.
 */
public final class TenantMeters {
  /** Tenants with counters of their own, at about 300 bytes each. */
  static final int TENANTS_MAX = 100_000;

  /** The label of the tenants that share one set of counters. */
  static final String OTHER = "other";

  private final Map<UUID, Counters> own = new ConcurrentHashMap<>();
  private final Counters other = new Counters();

  /** One tenant's counters. */
  static final class Counters {
    final LongAdder pushRequests = new LongAdder();
    final LongAdder pushMessages = new LongAdder();
    final LongAdder popMessages = new LongAdder();
    final LongAdder acksSucceeded = new LongAdder();
    final LongAdder acksFailed = new LongAdder();
    final LongAdder deadLetters = new LongAdder();

    Metering.TenantCounts read() {
      return new Metering.TenantCounts(
          pushRequests.sum(),
          pushMessages.sum(),
          popMessages.sum(),
          acksSucceeded.sum(),
          acksFailed.sum(),
          deadLetters.sum());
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
