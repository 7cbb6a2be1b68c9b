package dev.queencell.broker.features.history;

import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.api.http.TimeRange;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.storage.Database;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import tools.jackson.databind.node.ObjectNode;

/**
 * The HTTP routes for statistics of the whole installation (cell), across tenants: the broker's
 * CPU, memory and traffic, and PostgreSQL's statistics. Only one broker serves, so a query for
 * another host or worker finds nothing.
 */
public record CellRoutes(Analytics analytics) implements Feature {
  /** The mean, minimum, maximum and last value of a gauge over an interval. */
  record Spread(double avg, double min, double max, double last) {}

  @Override
  public void register(ApiRoutes routes) {
    routes.get("/api/v1/analytics/system-metrics", this::system);
    routes.get("/api/v1/analytics/worker-metrics", this::workers);
    routes.get("/api/v1/analytics/postgres-stats", _ -> analytics.calls.read(CellRoutes::postgres));
    routes.get("/api/v1/system/targets", _ -> analytics.calls.read(CellRoutes::targets));
    routes.post("/api/v1/stats/refresh", _ -> refresh());
  }

  private boolean isAboutOthers(Query query) {
    var host = query.text("hostname");
    var worker = query.text("workerId");
    return (host != null && !host.equals(analytics.hostName))
        || (worker != null && !worker.equals("0"));
  }

  private Document system(ApiRequest request) {
    var window = TimeRange.of(request.query());
    List<Document> samples = isAboutOthers(request.query()) ? List.of() : samples(window);
    var replica = analytics.worker().put("timeSeries", samples);
    return window
        .document()
        .put("pointCount", samples.size())
        .put("replicas", samples.isEmpty() ? List.of() : List.of(replica));
  }

  private List<Document> samples(TimeRange window) {
    int width = window.bucketMinutes();
    return analytics.list(
        "read_cell_minutes", CellRoutes::sample, width, window.fromMinute(), window.toMinute());
  }

  private static Document sample(ResultSet row) throws SQLException {
    var metrics =
        Document.of("cpu", Document.of("percent", spread(row, 2)))
            .put("memory", Document.of("rss", spread(row, 6)).put("heapUsed", spread(row, 10)))
            .put("database", Document.of("sessions", spread(row, 14)))
            .put("uptime", spread(row, 18));
    return Document.of("timestamp", Times.ofMinute(row.getInt(1))).put("metrics", metrics);
  }

  private static Spread spread(ResultSet row, int at) throws SQLException {
    return new Spread(
        row.getDouble(at), row.getDouble(at + 1), row.getDouble(at + 2), row.getDouble(at + 3));
  }

  private Document workers(ApiRequest request) {
    var query = request.query();
    // The operator sees the cell; a tenant that gets this far sees its own part of it.
    var scope = new Scope(request.cellWide(), query.text("queue"), null, null);
    var window = analytics.fitted(scope, TimeRange.of(query));
    boolean others = isAboutOthers(query);
    List<Interval> intervals =
        others ? List.of() : analytics.intervals(scope, window, GroupBy.QUEUE);
    var byTime = Interval.byTime(intervals);
    var summary = Interval.total(intervals).traffic(window.minutes());
    return window
        .document()
        .put("pointCount", byTime.size())
        .rows(
            "timeSeries",
            byTime,
            sum -> Document.of("timestamp", sum.time()).putAll(sum.traffic(window.bucketMinutes())))
        .put("workers", others ? List.of() : List.of(analytics.worker().putAll(summary)))
        .rows(
            "queues",
            Interval.byKey(intervals),
            sum -> Document.of("queueName", sum.key()).putAll(sum.traffic(window.minutes())))
        .put("summary", summary);
  }

  private static Document postgres(Connection session) throws SQLException {
    var tx = new Tx(session, Analytics.SQL);
    return Document.of("database", tx.one("postgres_database", ObjectNode.class))
        .put("tables", tx.list("postgres_tables", ObjectNode.class))
        .put("activity", tx.list("postgres_activity", ObjectNode.class))
        .put("settings", Database.settings(session));
  }

  private static Document targets(Connection session) throws SQLException {
    return Document.of("active", new Tx(session, Analytics.SQL).number("count_active_targets"));
  }

  /** Stores the current minute's counters, although the minute is not over. */
  private Document refresh() {
    int queues = analytics.history.flush();
    analytics.backlogs.sample();
    return Document.success()
        .put("engine", "segments")
        .put("queuesWritten", queues)
        .put("segPartitions", analytics.calls.term().storedPartitionCount());
  }
}
