package dev.queencell.broker.api.system;

import dev.queencell.broker.engine.Metering.QueueMinute;
import dev.queencell.broker.engine.Metering.TenantCounts;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.platform.SeriesText;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Writes the per-tenant counters of the Prometheus page, with bounded cardinality. The busiest
 * tenants of the latest minute have their own series, and so have as many again with failed
 * acknowledgements or new dead letters. A tenant keeps its series until another is twice as busy,
 * so that similar tenants don't alternate. The series {@code other} counts what tenants do while
 * they have no series, and never decreases.
 *
 * <p>Not thread-safe.
 */
final class TenantSeries {
  static final int BUSIEST_MAX = 50;

  private static final String OTHER = "other";
  private static final Map<String, ToLongFunction<TenantCounts>> COUNTERS =
      new TreeMap<>(
          Map.of(
              "push_requests", TenantCounts::pushRequests,
              "push_messages", TenantCounts::pushMessages,
              "pop_messages", TenantCounts::popMessages,
              "acks_succeeded", TenantCounts::acksSucceeded,
              "acks_failed", TenantCounts::acksFailed,
              "dead_letters", TenantCounts::deadLetters));

  /** The tenants with series, as of the last page. */
  private Map<String, TenantCounts> shown = Map.of();

  /** By counter: the difference between {@code other} and the sum of the tenants without series. */
  private final Map<String, Long> offsets = new HashMap<>();

  /** Writes the series of every tenant. */
  static void writeAll(Map<String, TenantCounts> tenants, StringBuilder page) {
    COUNTERS.forEach((name, count) -> write(name, tenants, page));
  }

  /** Writes a bounded number of series. */
  void writeChosen(
      Map<String, TenantCounts> tenants, List<QueueMinute> minute, StringBuilder page) {
    var chosen = choose(tenants, minute);
    COUNTERS.forEach((name, count) -> {
      long chosenSum = chosen.values().stream().mapToLong(count).sum();
      long beforeSum =
          shown.keySet().stream()
              .mapToLong(one -> count.applyAsLong(tenants.getOrDefault(one, shown.get(one))))
              .sum();
      // The offset keeps "other" steady when a tenant gains or loses its series.
      long offset = offsets.merge(name, shown.isEmpty() ? 0 : chosenSum - beforeSum, Long::sum);
      var series = write(name, chosen, page);
      if (chosen.size() < tenants.size()) {
        long all = tenants.values().stream().mapToLong(count).sum();
        series.add((double) (all - chosenSum + offset), List.of("tenant", OTHER));
      }
    });
    shown = chosen;
  }

  private Map<String, TenantCounts> choose(
      Map<String, TenantCounts> tenants, List<QueueMinute> minute) {
    var messages = new HashMap<String, Long>();
    var failures = new HashMap<String, Long>();
    for (var queue : minute) {
      var tenant = queue.tenant().toString();
      messages.merge(tenant, QueueSeries.messages(queue), Long::sum);
      long failed =
          queue.counts().get(QueueCount.ACK_FAILED) + queue.counts().get(QueueCount.DEAD_LETTERS);
      if (failed > 0) {
        failures.merge(tenant, failed, Long::sum);
      }
    }
    var candidates = new HashSet<>(messages.keySet());
    candidates.addAll(shown.keySet());
    tenants.keySet().stream().limit(BUSIEST_MAX + 1).forEach(candidates::add);
    candidates.remove(OTHER);
    var chosen = new TreeMap<String, TenantCounts>();
    Stream.concat(first(candidates.stream(), messages), first(failures.keySet().stream(), failures))
        .filter(tenants::containsKey)
        .forEach(tenant -> chosen.put(tenant, tenants.get(tenant)));
    return chosen;
  }

  private Stream<String> first(Stream<String> tenants, Map<String, Long> amounts) {
    ToLongFunction<String> weight =
        tenant -> (amounts.getOrDefault(tenant, 0L) + 1) * (shown.containsKey(tenant) ? 2 : 1);
    return tenants.sorted(Comparator.comparingLong(weight).reversed()).limit(BUSIEST_MAX);
  }

  private static SeriesText write(
      String name, Map<String, TenantCounts> tenants, StringBuilder page) {
    var series =
        new SeriesText(page).counter("queencell_tenant_" + name + "_total", "Total per tenant");
    var count = COUNTERS.get(name);
    tenants.forEach((tenant, counts) ->
        series.add((double) count.applyAsLong(counts), List.of("tenant", tenant)));
    return series;
  }
}
