package dev.queencell.broker.features.history;

import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.TimeRange;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.host.ProcessUse;
import dev.queencell.broker.storage.QueueCount;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.DoubleStream;

/**
 * The HTTP routes that summarise all queues of a tenant. A request without a tenant header counts
 * as the operator's, and gets the totals of all tenants where a route has such totals.
 */
public record OverviewRoutes(Engine engine, Analytics analytics) implements Feature {
  private static final int RATE_MINUTES = 5;
  private static final Map<String, Integer> UNIT_MINUTES =
      Map.of("minute", 1, "hour", 60, "day", 24 * 60);

  /** The mean, median, minimum and maximum of a value over queues; all null without any queue. */
  record Spread(Double avg, Double median, Double min, Double max) {
    static Spread of(DoubleStream numbers) {
      var sorted = numbers.sorted().toArray();
      if (sorted.length == 0) {
        return new Spread(null, null, null, null);
      }
      var all = DoubleStream.of(sorted).summaryStatistics();
      double median = (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
      return new Spread(all.getAverage(), median, all.getMin(), all.getMax());
    }
  }

  @Override
  public void register(ApiRoutes routes) {
    routes.get("/api/v1/resources/overview", this::overview);
    routes.get("/api/v1/resources/namespaces", request -> grouped(request, GroupBy.NAMESPACE));
    routes.get("/api/v1/resources/tasks", request -> grouped(request, GroupBy.TASK));
    routes.get("/api/v1/status", this::status);
    routes.get("/api/v1/status/analytics", this::pushes);
  }

  private Document grouped(ApiRequest request, GroupBy groupBy) {
    var word = groupBy.word();
    BiFunction<String, QueueSums, Document> row =
        (key, sums) -> Document.of(word, key).putAll(sums.sizes()).put("messages", sums.backlog());
    return new Document().rows(word + "s", analytics.now(Scope.of(request.tenant()), groupBy), row);
  }

  private Document overview(ApiRequest request) {
    var scope = Scope.of(request.cellWide());
    var now = analytics.now(scope);
    var time = Instant.now();
    var window =
        new TimeRange(time.minus(Duration.ofMinutes(RATE_MINUTES - 1)), time, RATE_MINUTES);
    var recent =
        "false".equals(request.query().text("history"))
            ? List.<Interval>of()
            : analytics.intervals(scope, window, GroupBy.QUEUE);
    var lagSeconds =
        recent.stream().filter(Interval::hasLag).mapToDouble(one -> one.meanLagMs() / 1_000);
    var pending = now.queues.stream().mapToDouble(QueueView::pending);
    return now.sizes()
        .put("namespaces", now.distinct(QueueView::namespace))
        .put("tasks", now.distinct(QueueView::task))
        .put("messages", now.messages())
        .put("lag", Document.of("time", Spread.of(lagSeconds)).put("offset", Spread.of(pending)))
        .put("throughput", Interval.total(recent).rates(RATE_MINUTES))
        .put("timestamp", time)
        // The counts are current: there is no snapshot that could be stale.
        .put("statsAge", 0);
  }

  private Document status(ApiRequest request) {
    var query = request.query();
    var scope = query.scope(request.cellWide());
    var window = analytics.fitted(scope, TimeRange.of(query));
    var intervals = analytics.intervals(scope, window, GroupBy.ALL);
    var counts = Interval.total(intervals).counts();
    var now = analytics.now(scope);
    var messages = now.messages();
    var queues =
        Document.of("total", now.count())
            .put("partitions", now.partitions())
            .put("withPending", now.withPending());
    var worker = analytics.worker().put("role", engine.role().word());
    long newlyDead = counts.get(QueueCount.DEAD_LETTERS);
    return window
        .document()
        .put("pointCount", intervals.size())
        .rows("throughput", intervals, interval -> interval.throughput(window.bucketMinutes()))
        .put("queues", queues)
        .put("messages", messages)
        .put("leases", Document.of("active", now.leases()).put("messages", messages.processing()))
        .put("deadLetterQueue", Document.of("total", messages.deadLetter()).put("added", newlyDead))
        .put("workers", List.of(worker.put("uptimeSeconds", ProcessUse.uptimeMs() / 1_000)))
        .put("errors", Document.of("ackFailed", counts.get(QueueCount.ACK_FAILED)))
        .put("statsAge", 0);
  }

  private Document pushes(ApiRequest request) {
    var query = request.query();
    var scope = query.scope(request.tenant());
    var requested = TimeRange.of(query, Duration.ofDays(1));
    var word = query.text("interval");
    var unit = word != null && UNIT_MINUTES.containsKey(word) ? word : "hour";
    var window =
        analytics.fitted(
            scope, new TimeRange(requested.from(), requested.to(), UNIT_MINUTES.get(unit)));
    return new Document()
        .rows("dataPoints", analytics.intervals(scope, window, GroupBy.ALL), Interval::pushes)
        .put("interval", unit)
        .put("from", window.from())
        .put("to", window.to());
  }
}
