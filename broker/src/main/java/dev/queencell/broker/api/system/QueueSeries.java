package dev.queencell.broker.api.system;

import dev.queencell.broker.api.http.Meters;
import dev.queencell.broker.engine.Metering;
import dev.queencell.broker.engine.Metering.QueueDepth;
import dev.queencell.broker.engine.Metering.QueueMinute;
import dev.queencell.broker.engine.Metering.TenantCounts;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.storage.QueueCounts;
import dev.queencell.platform.SeriesText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * Writes the per-tenant and per-queue series of the Prometheus page, with bounded cardinality.
 * Unless all are requested, the busiest queues of the latest minute have their own series, and the
 * others are summed into one. An idle queue has one only for its dead letters. Thread-safe.
 */
public final class QueueSeries {
  /** Busy queues with series of their own. */
  public static final int QUEUES_MAX = 50;

  /** Queues whose dead letters have a series of their own. */
  public static final int DEEPEST_MAX = 200;

  private static final String OTHER = "other";

  /** An older minute is not shown, since the queues have been idle after it. */
  private static final long AGE_SECONDS_MAX = 120;

  private static final Map<QueueCount, String> GAUGES =
      new EnumMap<>(
          Map.of(
              QueueCount.PUSH_REQUESTS, "queen_queue_push_requests_per_minute",
              QueueCount.PUSH_MESSAGES, "queen_queue_push_messages_per_minute",
              QueueCount.POP_MESSAGES, "queen_queue_pop_messages_per_minute",
              QueueCount.POP_EMPTY, "queen_queue_pop_empty_per_minute",
              QueueCount.TRANSACTIONS, "queen_queue_transactions_per_minute",
              QueueCount.ACK_SUCCESS, "queen_queue_ack_per_minute",
              QueueCount.CONFLATED, "queen_queue_conflated_per_minute",
              QueueCount.PARKED, "queen_queue_parked_consumers"));

  private final TenantSeries tenantSeries = new TenantSeries();
  private volatile Map<String, TenantCounts> tenants = Map.of();
  private volatile long depth;
  private volatile long ageSeconds = -1;

  private record Labelled(String tenant, String queue, QueueCounts counts) {}

  QueueSeries(Meters meters) {
    meters.gauge("queen.dlq.depth", "Dead letters of all queues", () -> depth, "scope", "cluster");
    meters.gauge(
        "queen.queue.metrics.age.seconds",
        "Time since the end of the minute that the per-queue series cover; -1: none yet",
        () -> ageSeconds);
  }

  /** Writes the series of what the writer has published, and keeps the sums for the registry. */
  synchronized void write(Metering metering, boolean all, StringBuilder page) {
    tenants = metering.tenants();
    var minute = metering.lastMinute();
    ageSeconds = minute.ageSeconds();
    var queues =
        ageSeconds < 0 || ageSeconds > AGE_SECONDS_MAX ? List.<QueueMinute>of() : minute.queues();
    if (all) {
      TenantSeries.writeAll(tenants, page);
    } else {
      tenantSeries.writeChosen(tenants, queues, page);
    }
    writeMinute(bounded(queues, all ? Integer.MAX_VALUE : QUEUES_MAX), page);
    writeDepths(metering.deadLetters(), all ? Integer.MAX_VALUE : DEEPEST_MAX, page);
  }

  /** A count of all tenants since the start. */
  double sum(ToLongFunction<TenantCounts> value) {
    return tenants.values().stream().mapToLong(value).sum();
  }

  static long messages(QueueMinute queue) {
    return queue.counts().get(QueueCount.PUSH_MESSAGES)
        + queue.counts().get(QueueCount.POP_MESSAGES);
  }

  private static void writeMinute(List<Labelled> queues, StringBuilder page) {
    var series = new SeriesText(page);
    GAUGES.forEach((count, name) -> {
      series.gauge(name, "Count per queue in the latest minute");
      queues.forEach(
          one -> series.add((double) one.counts().get(count), labels(one.tenant(), one.queue())));
    });
    series.gauge(
        "queen_queue_pop_lag_milliseconds", "Age of the oldest message that pops returned");
    for (var one : queues) {
      long samples = one.counts().get(QueueCount.POPS);
      if (samples > 0) {
        double mean = (double) one.counts().get(QueueCount.LAG_MILLIS) / samples;
        double max = (double) one.counts().get(QueueCount.LAG_MILLIS_MAX);
        series.add(mean, List.of("queue", one.queue(), "stat", "avg", "tenant", one.tenant()));
        series.add(max, List.of("queue", one.queue(), "stat", "max", "tenant", one.tenant()));
      }
    }
  }

  /** The queues with most dead letters have series of their own; the others share one. */
  private void writeDepths(List<QueueDepth> depths, int max, StringBuilder page) {
    depth = depths.stream().mapToLong(QueueDepth::deadLetters).sum();
    var series = new SeriesText(page).gauge("queen_dlq_depth_by_queue", "Dead letters of a queue");
    long others = depth;
    var deepestFirst = Comparator.comparingLong(QueueDepth::deadLetters).reversed();
    for (var queue : depths.stream().sorted(deepestFirst).limit(max).toList()) {
      series.add((double) queue.deadLetters(), labels(queue.tenant().toString(), queue.queue()));
      others -= queue.deadLetters();
    }
    if (others > 0) {
      series.add((double) others, labels(OTHER, OTHER));
    }
  }

  private static List<Labelled> bounded(List<QueueMinute> queues, int max) {
    var busiest =
        queues.stream().sorted(Comparator.comparingLong(QueueSeries::messages).reversed()).toList();
    var series = new ArrayList<Labelled>();
    var others = new QueueCounts();
    for (var queue : busiest) {
      if (series.size() < max) {
        series.add(new Labelled(queue.tenant().toString(), queue.queue(), queue.counts()));
      } else {
        others.fold(queue.counts());
      }
    }
    if (busiest.size() > max) {
      series.add(new Labelled(OTHER, OTHER, others));
    }
    return series;
  }

  private static List<String> labels(String tenant, String queue) {
    return List.of("queue", queue, "tenant", tenant);
  }
}
