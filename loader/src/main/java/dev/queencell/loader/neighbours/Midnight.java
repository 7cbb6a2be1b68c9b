package dev.queencell.loader.neighbours;

import dev.queencell.platform.Interrupts;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Stream;

/**
 * The noisy-neighbour scenario in which many cron schedules fall due in the same minute. A plan
 * bounds one tenant's schedules, so the scenario uses many tenants.
 */
final class Midnight {
  static final Kind KIND =
      new Kind(
          "schedules", "free: 20,000 schedules of 400 tenants fall due together", Midnight::of);

  private static final int TENANTS = 400;
  private static final int SCHEDULES_PER_TENANT = 50;

  /** The quiet tenants begin this long before the schedules are due. */
  private static final long LEAD_MS = 1000;

  private static final long POLL_MS = 100;

  private Midnight() {}

  private static Runnable of(Trial trial) {
    var tenants = Stream.generate(() -> trial.tenant("free").api).limit(TENANTS).toList();
    var everyMinute = Bodies.schedules("reports", SCHEDULES_PER_TENANT, "* * * * *");
    tenants.forEach(api -> api.must("POST", "/api/v1/timers", everyMinute));
    var due = Instant.now().plusMillis(LEAD_MS).truncatedTo(ChronoUnit.MINUTES).plusSeconds(60);
    Interrupts.sleep(Math.max(0, due.toEpochMilli() - LEAD_MS - System.currentTimeMillis()));
    return () -> {
      while (!trial.isOver()) {
        if (!Interrupts.sleep(POLL_MS)) {
          return;
        }
      }
      countRuns(trial, tenants, due);
    };
  }

  /** Reports how much of the burst the quiet tenants were exposed to. */
  private static void countRuns(Trial trial, List<Endpoint> tenants, Instant due) {
    for (var api : tenants) {
      var page = api.get("/api/v1/timers/reports?limit=" + SCHEDULES_PER_TENANT);
      if (!page.isOk()) {
        trial.count(page.outcome());
        continue;
      }
      for (var schedule : page.json().path("rows")) {
        var last = schedule.path("lastRunAt");
        boolean ran = last.isString() && !Instant.parse(last.asString()).isBefore(due);
        trial.count(ran ? "ran" : "not run yet");
      }
    }
  }
}
