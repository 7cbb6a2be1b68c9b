package dev.queencell.broker.history;

import dev.queencell.broker.engine.ProcessUse;
import dev.queencell.broker.history.Analytics.Liveness;
import dev.queencell.broker.history.HistoryReader.GroupBy;
import dev.queencell.broker.history.HistoryReader.Interval;
import dev.queencell.broker.history.HistoryReader.Scope;
import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.Names;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.http.Times;
import dev.queencell.broker.http.Window;
import dev.queencell.broker.store.QueueCount;
import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import dev.queencell.http.server.HttpServer;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import tools.jackson.databind.node.ObjectNode;

/** {@code /api/v1/analytics}: what happened to a tenant's queues. */
public final class AnalyticsRoutes {
  private static final String PATH = "/api/v1/analytics/";
  private static final Duration WINDOW_DEFAULT = Duration.ofHours(1);
  private static final int SIGNATURES_DEFAULT = 200;
  private static final int SIGNATURES_MAX = 1_000;
  private static final int LIVENESS_DEFAULT = 20;
  private static final int LIVENESS_MAX = 200;

  private final Analytics analytics;
  private final Tenancy tenancy;
  private final String hostName = ProcessUse.hostName();

  public AnalyticsRoutes(Analytics analytics, Tenancy tenancy) {
    this.analytics = analytics;
    this.tenancy = tenancy;
  }

  public void register(RoutesConfig routes) {
    routes.get(PATH + "queue-lag", this::lag);
    routes.get(PATH + "queue-ops", this::operations);
    routes.get(PATH + "queue-parked-replicas", this::parked);
    routes.get(PATH + "retention", this::retention);
    routes.get(PATH + "workload", this::workload);
    routes.get(PATH + "dlq-signatures", this::signatures);
    routes.get(PATH + "partition-liveness", this::liveness);
  }

  /** Whose queues, when, and what they did. */
  private record Question(Query query, Scope scope, Window window) {}

  private Question ask(Context ctx) {
    var query = Query.of(ctx);
    var scope =
        new Scope(
            tenancy.of(ctx), query.text("queue"), query.text("namespace"), query.text("task"));
    return new Question(query, scope, Window.of(query, WINDOW_DEFAULT));
  }

  private List<Interval> intervals(Question question, GroupBy key) {
    return analytics.intervals(question.scope(), CountDocuments.span(question.window()), key);
  }

  private void lag(Context ctx) throws IOException {
    var question = ask(ctx);
    var rows = Json.mapper().createArrayNode();
    for (var interval : intervals(question, GroupBy.QUEUE).reversed()) {
      if (interval.counts().get(QueueCount.POPS) > 0) {
        var row = rows.addObject().put("queueName", interval.key());
        row.put("popCount", interval.counts().get(QueueCount.POPS));
        CountDocuments.lag(row, interval.counts())
            .put("bucketMinutes", question.window().bucketMinutes())
            .put("bucketTime", CountDocuments.time(interval.minute()));
      }
    }
    HttpServer.json(ctx, 200, Json.bytes(rows));
  }

  private void operations(Context ctx) throws IOException {
    var question = ask(ctx);
    var document = CountDocuments.document(question.window());
    var series = document.putArray("series");
    var queues = new TreeSet<String>();
    for (var interval : intervals(question, GroupBy.QUEUE)) {
      queues.add(interval.key());
      var row = series.addObject().put("bucket", CountDocuments.time(interval.minute()));
      row.put("queueName", interval.key());
      CountDocuments.traffic(row, interval.counts(), question.window().bucketMinutes());
    }
    document.set("queues", Json.mapper().valueToTree(queues));
    Answer.send(ctx, 200, document);
  }

  private void parked(Context ctx) throws IOException {
    var question = ask(ctx);
    var document = CountDocuments.document(question.window());
    var series = document.putArray("series");
    for (var interval : intervals(question, GroupBy.QUEUE)) {
      place(
              series.addObject().put("bucket", CountDocuments.time(interval.minute())),
              interval.key())
          .put("parkedCount", interval.counts().get(QueueCount.PARKED));
    }
    // Now, beside what was seen when minutes ended: there is one broker that serves, this one.
    var replicas = document.putArray("replicas");
    for (var queue : analytics.now(question.scope())) {
      if (queue.parked() > 0) {
        place(replicas.addObject(), queue.queue()).put("parkedCount", queue.parked());
      }
    }
    Answer.send(ctx, 200, document);
  }

  private ObjectNode place(ObjectNode row, String queue) {
    return row.put("queueName", queue).put("hostname", hostName).put("workerId", 0);
  }

  private void retention(Context ctx) throws IOException {
    var question = ask(ctx);
    var groupBy = groupBy(question.query(), null);
    var key = groupBy == null ? GroupBy.ALL : groupBy;
    var intervals = intervals(question, key);
    var document = CountDocuments.document(question.window());
    var series = document.putArray("series");
    CountDocuments.byTime(intervals)
        .forEach(
            (minute, counts) ->
                CountDocuments.retention(
                    series.addObject().put("bucket", CountDocuments.time(minute)), counts));
    CountDocuments.retention(document.putObject("totals"), CountDocuments.total(intervals));
    if (groupBy != null) {
      document.put("groupBy", word(groupBy));
      var rows = document.putArray("rows");
      byKey(intervals)
          .forEach(
              (name, own) ->
                  CountDocuments.retention(
                      rows.addObject().put("key", name), CountDocuments.total(own)));
    }
    Answer.send(ctx, 200, document);
  }

  private void workload(Context ctx) throws IOException {
    var question = ask(ctx);
    var key = groupBy(question.query(), GroupBy.NAMESPACE);
    var window = question.window();
    var intervals = intervals(question, key);
    var document = CountDocuments.document(window).put("groupBy", word(key));
    var times = new ArrayList<>(CountDocuments.byTime(intervals).keySet());
    var names = document.putArray("buckets");
    times.forEach(minute -> names.add(CountDocuments.time(minute)));
    var now = new TreeMap<String, List<Analytics.QueueNow>>();
    for (var queue : analytics.now(question.scope())) {
      now.computeIfAbsent(key(queue, key), name -> new ArrayList<>()).add(queue);
    }
    var history = byKey(intervals);
    history.keySet().forEach(name -> now.putIfAbsent(name, List.of()));
    var rows = document.putArray("rows");
    now.forEach(
        (name, queues) -> {
          var own = history.getOrDefault(name, List.of());
          var row = rows.addObject().put("key", name).put("queues", queues.size());
          double minutes =
              Math.max(1, CountDocuments.span(window).toMinute() - window.fromMinute());
          CountDocuments.traffic(row.putObject("window"), CountDocuments.total(own), minutes);
          var series = row.putArray("series");
          for (var interval : own) {
            CountDocuments.traffic(
                series.addObject().put("bucket", CountDocuments.time(interval.minute())),
                interval.counts(),
                window.bucketMinutes());
          }
          row.set("now", StatusDocuments.now(queues));
        });
    var backlog = document.putArray("backlog");
    analytics
        .backlogs
        .of(question.scope(), CountDocuments.span(window))
        .forEach(
            (minute, pending) ->
                backlog
                    .addObject()
                    .put("bucket", CountDocuments.time(minute))
                    .put("pending", pending));
    Answer.send(ctx, 200, document.put("tenant", question.scope().tenant().toString()));
  }

  private static String key(Analytics.QueueNow queue, GroupBy key) {
    return switch (key) {
      case QUEUE -> queue.queue();
      case NAMESPACE -> queue.namespace();
      case TASK -> queue.task();
      case ALL -> "";
    };
  }

  private void signatures(Context ctx) throws IOException {
    var tenant = tenancy.of(ctx);
    var query = Query.of(ctx);
    var queue = query.text("queue");
    if (queue == null) {
      throw HttpProblem.badRequest("queue required");
    }
    int limit = Math.clamp(query.integer("limit", SIGNATURES_DEFAULT), 1, SIGNATURES_MAX);
    var group = query.text("consumerGroup");
    var letters =
        analytics
            .deadLetters(
                tenant,
                queue,
                group == null ? null : Names.text(group, "consumerGroup"),
                SIGNATURES_MAX)
            .orElseThrow(() -> new HttpProblem(404, "Queue not found", null));
    Answer.send(ctx, 200, DeadLetterSignatures.document(queue, letters, limit));
  }

  private void liveness(Context ctx) throws IOException {
    var question = ask(ctx);
    int limit = Math.clamp(question.query().integer("limit", LIVENESS_DEFAULT), 1, LIVENESS_MAX);
    var document = Json.object().put("capturedAt", Times.text(Instant.now()));
    var rows = document.putArray("rows");
    analytics.liveness(question.scope()).stream()
        .sorted(
            Comparator.comparingInt(Liveness::partitions).reversed().thenComparing(Liveness::queue))
        .limit(limit)
        .forEach(
            queue ->
                rows.addObject()
                    .put("queue", queue.queue())
                    .put("namespace", queue.namespace())
                    .put("task", queue.task())
                    .put("partitions", queue.partitions())
                    .put("live1h", queue.liveHour())
                    .put("live24h", queue.liveDay())
                    .put("live7d", queue.liveWeek())
                    .put("created24h", queue.createdDay())
                    .put("oldestWriteAt", Times.textOrNull(queue.oldestWriteAt()))
                    .put("newestWriteAt", Times.textOrNull(queue.newestWriteAt()))
                    .put("pending", queue.pending()));
    Answer.send(ctx, 200, document);
  }

  private static Map<String, List<Interval>> byKey(List<Interval> intervals) {
    var byKey = new TreeMap<String, List<Interval>>();
    for (var interval : intervals) {
      byKey.computeIfAbsent(interval.key(), name -> new ArrayList<>()).add(interval);
    }
    return byKey;
  }

  private static GroupBy groupBy(Query query, GroupBy fallback) {
    var word = query.text("groupBy");
    if (word == null) {
      return fallback;
    }
    for (var key : GroupBy.values()) {
      if (word(key).equals(word)) {
        return key;
      }
    }
    throw HttpProblem.badRequest("bad groupBy");
  }

  private static String word(GroupBy key) {
    return key.name().toLowerCase(Locale.ROOT);
  }
}
