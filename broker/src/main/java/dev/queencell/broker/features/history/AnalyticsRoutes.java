package dev.queencell.broker.features.history;

import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.api.http.Refusals;
import dev.queencell.broker.api.http.TimeRange;
import dev.queencell.broker.engine.History.Liveness;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.platform.HttpProblem;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The HTTP routes under {@code /api/v1/analytics}, which report a tenant's queue statistics over
 * time: traffic, lag, retention and the causes of dead letters.
 */
public record AnalyticsRoutes(Analytics analytics) implements Feature {
  private static final String PATH = "/api/v1/analytics/";
  private static final int SIGNATURES_DEFAULT = 200;
  private static final int SIGNATURES_MAX = 1_000;
  private static final int LIVENESS_DEFAULT = 20;
  private static final int LIVENESS_MAX = 200;

  /** Builds a statistics report on some of a tenant's queues over a time range. */
  private interface Report {
    Object of(Scope scope, TimeRange window, Query query);
  }

  @Override
  public void register(ApiRoutes routes) {
    routes.get(PATH + "queue-lag", report((scope, window, _) -> lag(scope, window)));
    routes.get(PATH + "queue-ops", report((scope, window, _) -> operations(scope, window)));
    routes.get(PATH + "queue-parked-replicas", report((scope, window, _) -> parked(scope, window)));
    routes.get(PATH + "retention", report(this::retention));
    routes.get(PATH + "workload", report(this::workload));
    routes.get(PATH + "dlq-signatures", this::signatures);
    routes.get(PATH + "partition-liveness", report((scope, _, query) -> liveness(scope, query)));
  }

  private Function<ApiRequest, ?> report(Report report) {
    return request -> {
      var query = request.query();
      var scope = query.scope(request.tenant());
      return report.of(scope, analytics.fitted(scope, TimeRange.of(query)), query);
    };
  }

  private List<Document> lag(Scope scope, TimeRange window) {
    return analytics.intervals(scope, window, GroupBy.QUEUE).reversed().stream()
        .filter(Interval::hasLag)
        .map(interval -> interval.lagRow(window.bucketMinutes()))
        .toList();
  }

  private Document operations(Scope scope, TimeRange window) {
    var intervals = analytics.intervals(scope, window, GroupBy.QUEUE);
    Function<Interval, Document> point =
        one -> one.bucket().put("queueName", one.key()).putAll(one.traffic(window.bucketMinutes()));
    return window
        .document()
        .rows("series", intervals, point)
        .rows("queues", Interval.byKey(intervals), Interval::key);
  }

  /** The consumers that waited when minutes ended, and those that wait now. */
  private Document parked(Scope scope, TimeRange window) {
    var intervals = analytics.intervals(scope, window, GroupBy.QUEUE);
    Function<Interval, Document> point =
        one -> one.bucket().putAll(parkedOn(one.key(), one.counts().get(QueueCount.PARKED)));
    var now = analytics.now(scope, GroupBy.QUEUE);
    now.values().removeIf(sums -> sums.parked == 0);
    return window
        .document()
        .rows("series", intervals, point)
        .rows("replicas", now, (queue, sums) -> parkedOn(queue, sums.parked));
  }

  private Document parkedOn(String queue, long parked) {
    return Document.of("queueName", queue).putAll(analytics.worker()).put("parkedCount", parked);
  }

  private Document retention(Scope scope, TimeRange window, Query query) {
    var groupBy = GroupBy.of(query);
    var intervals = analytics.intervals(scope, window, groupBy.orElse(GroupBy.ALL));
    var document =
        window
            .document()
            .rows("series", Interval.byTime(intervals), sum -> sum.bucket().putAll(sum.retention()))
            .put("totals", Interval.total(intervals).retention());
    if (groupBy.isPresent()) {
      var byKey = Interval.byKey(intervals);
      document.put("groupBy", groupBy.get().word());
      document.rows("rows", byKey, sum -> Document.of("key", sum.key()).putAll(sum.retention()));
    }
    return document;
  }

  private Document workload(Scope scope, TimeRange window, Query query) {
    var groupBy = GroupBy.of(query).orElse(GroupBy.NAMESPACE);
    var intervals = analytics.intervals(scope, window, groupBy);
    var history = intervals.stream().collect(Collectors.groupingBy(Interval::key));
    var now = analytics.now(scope, groupBy);
    history.keySet().forEach(key -> now.putIfAbsent(key, new QueueSums()));
    return window
        .document()
        .put("groupBy", groupBy.word())
        .rows("buckets", Interval.byTime(intervals), Interval::time)
        .rows(
            "rows",
            now,
            (key, sums) -> workloadRow(key, sums, history.getOrDefault(key, List.of()), window))
        .rows("backlog", analytics.backlog(scope, window), BacklogPoint::new)
        .put("tenant", scope.tenant());
  }

  record BacklogPoint(Instant bucket, long pending) {}

  private static Document workloadRow(
      String key, QueueSums now, List<Interval> history, TimeRange window) {
    return Document.of("key", key)
        .put("queues", now.queues.size())
        .put("window", Interval.total(history).traffic(window.minutes()))
        .rows("series", history, one -> one.bucket().putAll(one.traffic(window.bucketMinutes())))
        .put("now", now.workload());
  }

  private Document signatures(ApiRequest request) {
    var tenant = request.tenant();
    var query = request.query();
    var name = query.text("queue");
    if (name == null) {
      throw HttpProblem.badRequest("queue required");
    }
    int limit = Math.clamp(query.integer("limit", SIGNATURES_DEFAULT), 1, SIGNATURES_MAX);
    var group = query.storable("consumerGroup");
    long queueId =
        new QueueCalls(analytics.calls)
            .idOf(tenant, name)
            .orElseThrow(() -> Refusals.notFound("Queue"));
    var counts =
        analytics.list(
            "count_dead_letters_of", DeadLetterCount::of, queueId, group, SIGNATURES_MAX);
    return DeadLetterCount.summary(name, counts, limit);
  }

  private Document liveness(Scope scope, Query query) {
    int limit = Math.clamp(query.integer("limit", LIVENESS_DEFAULT), 1, LIVENESS_MAX);
    var largestFirst =
        Comparator.comparingInt(Liveness::partitions).reversed().thenComparing(Liveness::queue);
    var rows = analytics.history.liveness(scope).stream().sorted(largestFirst).limit(limit);
    return Document.of("capturedAt", Instant.now()).put("rows", rows.toList());
  }
}
