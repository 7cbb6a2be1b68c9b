package dev.queencell.broker.api.system;

import dev.queencell.broker.api.http.Meters;
import dev.queencell.broker.engine.Engine;
import dev.queencell.platform.Json;
import java.time.zone.ZoneRulesProvider;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reports, for health checks and metrics, how far the broker's monotonic time and PostgreSQL's
 * clock differ from this machine's wall clock.
 */
record ClockStatus(Engine engine) {
  /** The version of the time zone rules by which schedules run; they come with the JDK. */
  private static final String ZONE_RULES = ZoneRulesProvider.getVersions("UTC").lastKey();

  ObjectNode json() {
    var timeline = engine.timeline();
    long steppedAt = timeline.steppedAtMicros();
    return Json.object()
        .put("brokerOffsetSeconds", brokerOffsetSeconds())
        .put("databaseOffsetSeconds", databaseOffsetSeconds())
        .put("steppedAt", steppedAt == 0 ? null : timeline.instant(steppedAt).toString())
        .put(
            "wallClockIgnored",
            timeline.isYearsAheadOf(TimeUnit.MILLISECONDS.toMicros(System.currentTimeMillis())))
        .put("zoneRules", ZONE_RULES);
  }

  void measure(Meters meters) {
    var name = "queencell.clock.offset.seconds";
    var help = "How far a clock is ahead of the broker's wall clock";
    meters.gauge(name, help, this::ownersOffsetSeconds, "clock", "broker");
    meters.gauge(name, help, this::databaseOffsetSeconds, "clock", "database");
  }

  /** Only the owner has broker time; another broker's 0 would look like a step. */
  private double ownersOffsetSeconds() {
    return engine.role() == Engine.Role.OWNER ? brokerOffsetSeconds() : Double.NaN;
  }

  private double brokerOffsetSeconds() {
    return engine.timeline().offsetMicros() / 1e6;
  }

  private double databaseOffsetSeconds() {
    return engine.primary().clockOffsetMs() / 1e3;
  }
}
