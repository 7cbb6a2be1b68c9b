package dev.queencell.broker.writer.queue;

import static dev.queencell.broker.storage.QueueCount.ACK_FAILED;
import static dev.queencell.broker.storage.QueueCount.ACK_SUCCESS;
import static dev.queencell.broker.storage.QueueCount.DEAD_LETTERS;
import static dev.queencell.broker.storage.QueueCount.POP_MESSAGES;
import static dev.queencell.broker.storage.QueueCount.PUSH_MESSAGES;
import static dev.queencell.broker.storage.QueueCount.PUSH_REQUESTS;

import dev.queencell.broker.engine.Metering;
import dev.queencell.broker.storage.QueueCount;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Message counters per tenant since the process started, for the metrics pages. The first {@link
 * #TENANTS_MAX} tenants have counters of their own, and all others share one set, so memory is
 * bounded and no counter ever decreases. Thread-safe.
 */
public final class TenantMeters {
  /** Tenants with counters of their own, at about 150 bytes each. */
  static final int TENANTS_MAX = 100_000;

  static final String OTHER = "other";

  /** In the order of {@link Metering.TenantCounts}. */
  private static final List<QueueCount> COUNTS =
      List.of(PUSH_REQUESTS, PUSH_MESSAGES, POP_MESSAGES, ACK_SUCCESS, ACK_FAILED, DEAD_LETTERS);

  private final Map<UUID, Counters> own = new ConcurrentHashMap<>();
  private final Counters other = new Counters();

  static final class Counters {
    private final AtomicLongArray values = new AtomicLongArray(COUNTS.size());

    /** Ignores the counts that are only kept by queue. */
    void add(QueueCount count, long more) {
      int at = COUNTS.indexOf(count);
      if (at >= 0) {
        values.addAndGet(at, more);
      }
    }

    Metering.TenantCounts read() {
      return new Metering.TenantCounts(
          values.get(0), values.get(1), values.get(2), values.get(3), values.get(4), values.get(5));
    }
  }

  /** A tenant's counters, which each queue keeps. The lock makes the bound on tenants exact. */
  synchronized Counters of(UUID tenant) {
    return own.size() < TENANTS_MAX
        ? own.computeIfAbsent(tenant, key -> new Counters())
        : own.getOrDefault(tenant, other);
  }

  /** All counters by their label in the metrics: a tenant's id, or {@link #OTHER}. */
  public Map<String, Metering.TenantCounts> read() {
    var all = new HashMap<String, Metering.TenantCounts>();
    own.forEach((tenant, counters) -> all.put(tenant.toString(), counters.read()));
    if (own.size() >= TENANTS_MAX) {
      all.put(OTHER, other.read());
    }
    return all;
  }
}
