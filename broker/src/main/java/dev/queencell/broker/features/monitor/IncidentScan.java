package dev.queencell.broker.features.monitor;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.queencell.broker.api.groups.CursorView.Alarm;
import dev.queencell.broker.api.groups.GroupView;
import dev.queencell.broker.api.groups.Stall;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.engine.rule.TargetRules;
import dev.queencell.broker.features.timers.SkippingSchedules;
import dev.queencell.broker.storage.Target;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.stream.Stream;

/**
 * Collects one tenant's current incidents (stalled consumer groups, recent dead letters, cron
 * schedules that keep skipping their runs), and computes when to check again because time alone may
 * change them. Not thread-safe.
 */
final class IncidentScan {
  /**
   * A problem that a tenant's admins should look at: a stalled consumer group, recent dead letters,
   * or a schedule that skips its runs.
   *
   * @param name of the consumer group or the schedule; null for dead letters
   * @param reason a group's alarm, its target's state, or the cause of a schedule's latest skip;
   *     null for dead letters
   * @param count of waiting messages, dead letters or skipped runs
   * @param cause the kind of a target's last error, or what else has stopped it; null for other
   *     incidents
   */
  record Incident(
      String kind,
      String queue,
      String name,
      String reason,
      long count,
      Instant since,
      @JsonInclude(JsonInclude.Include.NON_NULL) String cause) {}

  private record Stalled(Alarm cause, Incident incident) {}

  static final int OF_EACH_KIND_MAX = 20;

  /** Dead letters that follow each other within this time are one incident. */
  private static final Duration DEAD_LETTERS_QUIET = Duration.ofDays(1);

  private final Instant now;
  private final Duration threshold;
  private final List<Incident> others = new ArrayList<>();

  /**
   * Keeps the most urgent and newest, so that no other groups hide a consumer that has just died.
   */
  private final PriorityQueue<Stalled> stalled =
      new PriorityQueue<>(
          Comparator.comparing(Stalled::cause).reversed().thenComparing(one -> one.incident.since));

  private Instant recheckAt;

  /**
   * @param threshold how long a group must have stalled, or a schedule have skipped
   */
  IncidentScan(Instant now, Duration threshold) {
    this.now = now;
    this.threshold = threshold;
  }

  void addGroup(GroupView group) {
    var stall = Stall.of(group, threshold).orElse(null);
    if (stall == null || !stall.isSettled()) {
      // A consumer can die without any change of the backlog.
      group.waitingSince().ifPresent(since -> recheckBy(since.plus(threshold)));
    }
    if (stall == null) {
      return;
    }
    var target = group.targetTrouble().filter(_ -> stall.cause() != Alarm.PAUSED);
    var incident =
        new Incident(
            "stalled_group",
            group.queue,
            group.name,
            target
                .map(health -> "target_" + TargetRules.state(health).word())
                .orElse(stall.cause().word()),
            group.lag(),
            stall.since(),
            target.map(IncidentScan::causeOf).orElse(null));
    stalled.add(new Stalled(stall.cause(), incident));
    if (stalled.size() > OF_EACH_KIND_MAX) {
      stalled.remove();
    }
  }

  private static String causeOf(Target.Health health) {
    boolean isToldByError =
        health.stoppedBecause() == null
            || health.stoppedBecause().equals(TargetRules.STOPPED_UNREACHABLE);
    return isToldByError ? health.lastError().kind() : health.stoppedBecause();
  }

  void addDeadLetters(String queue, long count, Instant newestAt) {
    var endsAt = newestAt.plus(DEAD_LETTERS_QUIET);
    if (count > 0 && now.isBefore(endsAt)) {
      others.add(new Incident("dead_letters", queue, null, null, count, newestAt, null));
      recheckBy(endsAt);
    }
  }

  void addSchedule(SkippingSchedules.Skipping schedule) {
    if (!isRecent(schedule.since())) {
      others.add(
          new Incident(
              "skipping_schedule",
              schedule.queue(),
              schedule.key(),
              schedule.cause(),
              schedule.skips(),
              schedule.since(),
              null));
    }
    recheckBy(schedule.nextRunAt());
  }

  Document document() {
    var seconds =
        Optional.ofNullable(recheckAt)
            .map(at -> Math.max(0, Duration.between(now, at).toSeconds() + 1));
    return Document.of(
            "incidents",
            Stream.concat(stalled.stream().map(Stalled::incident), others.stream()).toList())
        .put("recheckInSeconds", seconds);
  }

  private boolean isRecent(Instant since) {
    return now.isBefore(since.plus(threshold));
  }

  private void recheckBy(Instant at) {
    if (recheckAt == null || at.isBefore(recheckAt)) {
      recheckAt = at;
    }
  }
}
