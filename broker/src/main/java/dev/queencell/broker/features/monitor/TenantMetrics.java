package dev.queencell.broker.features.monitor;

import dev.queencell.broker.api.groups.Groups;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.features.Feature;
import dev.queencell.platform.SeriesText;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.function.ToLongFunction;

/**
 * Handles {@code GET /api/v1/metrics}, which shows the backlogs of the calling tenant's queues and
 * consumer groups in Prometheus' text format.
 */
public record TenantMetrics(Engine engine, Groups groups) implements Feature {
  /** A page has at most this many queues, and as many groups: those with the most messages. */
  private static final int ROWS_MAX = 1_000;

  private static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private record GroupSample(List<String> labels, long backlog, long ageSeconds) {}

  @Override
  public void register(ApiRoutes routes) {
    routes.get("/api/v1/metrics", request -> scrape(request.tenant()));
  }

  private ApiRoutes.Text scrape(UUID tenant) {
    var page = new StringBuilder();
    var series = new SeriesText(page);
    int omittedQueues = addQueues(series, tenant);
    int omittedGroups = addGroups(series, tenant);
    series.gauge("queencell_metrics_omitted", "Queues and groups that this page leaves out");
    series.add(omittedQueues, List.of("kind", "queue"));
    series.add(omittedGroups, List.of("kind", "group"));
    return new ApiRoutes.Text(CONTENT_TYPE, page.toString());
  }

  /** Returns how many queues are left out. */
  private int addQueues(SeriesText series, UUID tenant) {
    var all = engine.queues(tenant);
    var shown = largest(all, queue -> queue.pending() + queue.deadLetters());
    series.gauge(
        "queencell_queue_backlog_messages",
        "Messages that the queue's slowest group has not completed");
    shown.forEach(queue -> series.add((double) queue.pending(), List.of("queue", queue.name())));
    series.gauge("queencell_queue_dead_letters", "Dead letters of a queue");
    shown.forEach(
        queue -> series.add((double) queue.deadLetters(), List.of("queue", queue.name())));
    return all.size() - shown.size();
  }

  /** Returns how many groups are left out. */
  private int addGroups(SeriesText series, UUID tenant) {
    var all =
        groups
            .listBacklogs(tenant, null)
            .map(group ->
                new GroupSample(
                    List.of("group", group.name, "queue", group.queue),
                    group.lag(),
                    group.lagSeconds()))
            .toList();
    var shown = largest(all, GroupSample::backlog);
    series.gauge("queencell_group_backlog_messages", "Messages that a group has not completed");
    shown.forEach(group -> series.add((double) group.backlog, group.labels));
    series.gauge(
        "queencell_group_oldest_age_seconds", "How long a group's oldest message has been due");
    shown.forEach(group -> series.add((double) group.ageSeconds, group.labels));
    return all.size() - shown.size();
  }

  private static <T> List<T> largest(List<T> all, ToLongFunction<T> size) {
    return all.stream().sorted(Comparator.comparingLong(size).reversed()).limit(ROWS_MAX).toList();
  }
}
