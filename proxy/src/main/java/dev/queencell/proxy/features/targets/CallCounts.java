package dev.queencell.proxy.features.targets;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.queencell.api.targets.TargetCall.Outcome;
import dev.queencell.platform.SeriesText;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.metrics.EdgeMetrics;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts calls by their outcome, and by cluster and host, so that the operator can trace a
 * complaint to its tenant. Thread-safe.
 */
final class CallCounts {
  private static final int HOSTS_MAX = 10_000;
  private static final int BUSIEST_HOSTS = 20;

  private record Called(String cluster, String tenant, String host) {}

  private final EdgeMetrics metrics;
  private final Cache<Called, LongAdder> calls =
      Caffeine.newBuilder()
          .maximumSize(HOSTS_MAX)
          .expireAfterAccess(Duration.ofDays(1))
          .executor(Runnable::run)
          .build();

  CallCounts(EdgeMetrics metrics) {
    this.metrics = metrics;
    metrics.gauges(
        "target_host_calls",
        "Calls of a cluster's targets at a host, since its last day without one",
        this::show);
  }

  void count(ClusterView cluster, String host, Outcome outcome) {
    if (outcome != Outcome.NONE) {
      metrics.targetCalled(outcome.word());
      var called = new Called(cluster.slug(), cluster.brokerTenantUuid(), host);
      calls.get(called, _ -> new LongAdder()).increment();
    }
  }

  private void show(SeriesText series, boolean all) {
    calls.asMap().entrySet().stream()
        .map(entry -> Map.entry(entry.getKey(), entry.getValue().doubleValue()))
        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
        .limit(all ? HOSTS_MAX : BUSIEST_HOSTS)
        .forEach(entry -> series.add(entry.getValue(), labels(entry.getKey())));
  }

  private static List<String> labels(Called called) {
    return List.of("cluster", called.cluster, "host", called.host, "tenant", called.tenant);
  }
}
