package dev.queencell.broker.history;

import dev.queencell.broker.engine.ProcessUse;
import dev.queencell.broker.history.HistoryReader.GroupBy;
import dev.queencell.broker.history.HistoryReader.Interval;
import dev.queencell.broker.history.HistoryReader.ProcessInterval;
import dev.queencell.broker.history.HistoryReader.Scope;
import dev.queencell.broker.history.HistoryReader.Spread;
import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.http.Window;
import dev.queencell.broker.store.QueueCounts;
import dev.queencell.http.Json;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import tools.jackson.databind.node.ObjectNode;

/**
 * The cell itself: what the broker uses, what it did, what PostgreSQL tells. There is one broker
 * that serves, so that a question for another machine or worker finds nothing.
 */
public final class CellRoutes {
  private static final Duration WINDOW_DEFAULT = Duration.ofHours(1);

  private final Analytics analytics;
  private final Tenancy tenancy;
  private final String hostName = ProcessUse.hostName();

  public CellRoutes(Analytics analytics, Tenancy tenancy) {
    this.analytics = analytics;
    this.tenancy = tenancy;
  }

  public void register(RoutesConfig routes) {
    routes.get("/api/v1/analytics/system-metrics", this::system);
    routes.get("/api/v1/analytics/worker-metrics", this::workers);
    routes.get("/api/v1/analytics/postgres-stats", this::postgres);
    routes.post("/api/v1/stats/refresh", this::refresh);
  }

  private boolean isAboutOthers(Query query) {
    var host = query.text("hostname");
    var worker = query.text("workerId");
    return (host != null && !host.equals(hostName)) || (worker != null && !worker.equals("0"));
  }

  private void system(Context ctx) throws IOException {
    var query = Query.of(ctx);
    var window = Window.of(query, WINDOW_DEFAULT);
    var intervals =
        isAboutOthers(query)
            ? List.<ProcessInterval>of()
            : analytics.cell(CountDocuments.span(window));
    var document = CountDocuments.document(window).put("pointCount", intervals.size());
    var replicas = document.putArray("replicas");
    if (!intervals.isEmpty()) {
      var series = worker(replicas.addObject()).putArray("timeSeries");
      intervals.forEach(interval -> series.add(sample(interval)));
    }
    Answer.send(ctx, 200, document);
  }

  private ObjectNode worker(ObjectNode row) {
    return row.put("hostname", hostName).put("workerId", 0);
  }

  private static ObjectNode sample(ProcessInterval interval) {
    var row = Json.object().put("timestamp", CountDocuments.time(interval.minute()));
    var metrics = row.putObject("metrics");
    metrics.putObject("cpu").set("percent", leaf(interval.cpuPercent()));
    var memory = metrics.putObject("memory");
    memory.set("rss", leaf(interval.residentBytes()));
    memory.set("heapUsed", leaf(interval.heapBytes()));
    metrics.putObject("database").set("sessions", leaf(interval.sessions()));
    metrics.set("uptime", leaf(interval.uptime()));
    return row;
  }

  private static ObjectNode leaf(Spread spread) {
    return Json.object()
        .put("avg", spread.avg())
        .put("min", spread.min())
        .put("max", spread.max())
        .put("last", spread.last());
  }

  private void workers(Context ctx) throws IOException {
    var query = Query.of(ctx);
    var window = Window.of(query, WINDOW_DEFAULT);
    // The operator sees the cell; a tenant that gets this far sees its own part of it.
    var scope = new Scope(tenancy.cellWide(ctx), query.text("queue"), null, null);
    var intervals =
        isAboutOthers(query)
            ? List.<Interval>of()
            : analytics.intervals(scope, CountDocuments.span(window), GroupBy.QUEUE);
    var byTime = CountDocuments.byTime(intervals);
    var document = CountDocuments.document(window).put("pointCount", byTime.size());
    var series = document.putArray("timeSeries");
    byTime.forEach(
        (minute, counts) ->
            CountDocuments.traffic(
                series.addObject().put("timestamp", CountDocuments.time(minute)),
                counts,
                window.bucketMinutes()));
    double minutes = Math.max(1, window.toMinute() - window.fromMinute());
    var workers = document.putArray("workers");
    if (!isAboutOthers(query)) {
      CountDocuments.traffic(worker(workers.addObject()), CountDocuments.total(intervals), minutes);
    }
    var byQueue = new TreeMap<String, QueueCounts>();
    for (var interval : intervals) {
      byQueue.computeIfAbsent(interval.key(), name -> new QueueCounts()).fold(interval.counts());
    }
    var queues = document.putArray("queues");
    byQueue.forEach(
        (name, counts) ->
            CountDocuments.traffic(queues.addObject().put("queueName", name), counts, minutes));
    CountDocuments.traffic(document.putObject("summary"), CountDocuments.total(intervals), minutes);
    Answer.send(ctx, 200, document);
  }

  private void postgres(Context ctx) throws IOException {
    var found = analytics.postgres();
    var document = Json.object();
    document.set("database", Json.mapper().valueToTree(found.database()));
    document.set("tables", Json.mapper().valueToTree(found.tables()));
    document.set("activity", Json.mapper().valueToTree(found.activity()));
    document.set("settings", Json.mapper().valueToTree(found.settings()));
    Answer.send(ctx, 200, document);
  }

  private void refresh(Context ctx) throws IOException {
    var done = analytics.refresh();
    Answer.send(
        ctx,
        200,
        Json.object()
            .put("success", true)
            .put("engine", "segments")
            .put("queuesWritten", done.queues())
            .put("segPartitions", done.partitions()));
  }
}
