package dev.queencell.broker.features.monitor;

import dev.queencell.broker.api.deadletters.DeadLetters;
import dev.queencell.broker.api.groups.Groups;
import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.features.timers.SkippingSchedules;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.HttpProblem;
import java.time.Duration;
import java.util.stream.Collectors;

/**
 * Handles {@code GET /api/v1/system/incidents}, which reports a tenant's stalled consumer groups,
 * new dead letters and cron schedules that keep skipping their runs, for the control plane (the
 * tenant-state service). Loads the tenant into memory if it is unloaded.
 */
public record IncidentRoute(
    Engine engine, WriterCalls calls, EntryStore store, Maintenance maintenance)
    implements Feature {
  private static final int THRESHOLD_SECONDS_DEFAULT = 300;

  @Override
  public void register(ApiRoutes routes) {
    routes.get("/api/v1/system/incidents", this::scan);
  }

  private Document scan(ApiRequest request) {
    if (maintenance.popPaused()) {
      throw new HttpProblem(
          503, "the cell's pops are paused, so every group is stalled", "unavailable");
    }
    var tenant = request.tenant();
    int seconds = request.query().integer("afterSeconds", THRESHOLD_SECONDS_DEFAULT);
    var counts =
        engine.queues(tenant).stream()
            .collect(Collectors.toMap(QueueView::name, QueueView::deadLetters));
    var scan = new IncidentScan(calls.term().wallTime(), Duration.ofSeconds(seconds));
    new Groups(calls).listBacklogs(tenant, null).forEach(scan::addGroup);
    for (var newest : new DeadLetters(calls).newestByQueue(tenant, IncidentScan.OF_EACH_KIND_MAX)) {
      scan.addDeadLetters(
          newest.queue(),
          counts.getOrDefault(newest.queue(), 0L),
          Times.instant(newest.failedAtMicros()));
    }
    SkippingSchedules.read(store, tenant, IncidentScan.OF_EACH_KIND_MAX).forEach(scan::addSchedule);
    return scan.document();
  }
}
