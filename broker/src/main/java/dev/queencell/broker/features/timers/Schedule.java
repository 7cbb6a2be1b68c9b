package dev.queencell.broker.features.timers;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Timeline;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import tools.jackson.databind.node.ObjectNode;

/**
 * The state of a recurring (cron) timer: its rule, its next run, and counts of its earlier runs and
 * skips. Stored as JSON inside the {@link PendingTimer}. Planned times are by the wall clock.
 *
 * @param plannedSeconds the instant of the next run without jitter, or {@link Cron#NEVER}
 * @param runs how many messages the schedule has pushed
 * @param lastRun null before the first message
 * @param followingSeconds the run after the next, while the next run is one that an edit has kept
 *     or one in a period that was passed over before the clock was set back ({@link Gap}); else
 *     null
 * @param streak the latest consecutive skips; null unless the latest run was skipped
 */
record Schedule(
    ScheduleRule rule,
    long plannedSeconds,
    long runs,
    LastRun lastRun,
    Map<Skip, Long> skipped,
    @JsonInclude(JsonInclude.Include.NON_NULL) Long followingSeconds,
    @JsonInclude(JsonInclude.Include.NON_NULL) Streak streak,
    List<Gap> gaps) {
  private static final long SECOND_MICROS = 1_000_000;
  private static final int RUNS_SHOWN = 3;

  /** A run that is later than this has been missed. */
  private static final long LATE_MICROS_MAX = 60 * SECOND_MICROS;

  /**
   * The partition, offset and broker time of the message that a schedule last pushed. The partition
   * is stored by name, since its id changes when the tenant moves to another cell.
   */
  record LastRun(String partition, long offset, long atMicros) {}

  /** How many consecutive runs of a schedule were skipped, and the planned instant of the first. */
  record Streak(long skips, long sinceSeconds) {}

  /**
   * The runs of a schedule that are due at once, such as after an outage. Only the latest can push
   * a message.
   *
   * @param plannedSeconds of the latest run
   * @param missed how many runs lie before the latest
   * @param tooLate the schedule skips late runs, so even the latest is skipped
   * @param nextSeconds of the run that follows
   */
  record Due(long plannedSeconds, long missed, boolean tooLate, long nextSeconds) {}

  Schedule {
    gaps = gaps == null ? List.of() : gaps;
  }

  /**
   * Creates or edits the schedule of a rule. An edit keeps the counts and the last run. It keeps
   * the next run if the new times include that run, or if its planned instant has come.
   *
   * @param former null for none
   * @param delayMs the minimum delay before the first run of new times
   */
  static Schedule of(ScheduleRule rule, Schedule former, long nowMicros, long delayMs) {
    long afterMicros = Math.max(nowMicros, nowMicros + delayMs * 1_000 - 1);
    long first = rule.cron().next(afterMicros / SECOND_MICROS);
    var past = new Gap(0, nowMicros / SECOND_MICROS + 1);
    return former == null || first == Cron.NEVER
        ? new Schedule(
            rule, first, 0, null, Map.of(), null, null, delayMs > 0 ? null : List.of(past))
        : former.edited(rule, first, nowMicros / SECOND_MICROS);
  }

  private Schedule edited(ScheduleRule edit, long firstSeconds, long nowSeconds) {
    var cron = edit.cron();
    boolean hasCome = plannedSeconds <= nowSeconds;
    long planned = plannedSeconds;
    var following = followingSeconds;
    if (rule.cron().runsLike(cron)) {
      if (hasCome && edit.jitterSeconds() < rule.jitterSeconds()) {
        // A shorter jitter must not make the waiting run count as missed.
        following = after(planned);
      }
    } else if (hasCome) {
      following = earlierOf(firstSeconds, after(planned), cron);
    } else {
      planned = earlierOf(firstSeconds, planned, cron);
      following = null;
    }
    return new Schedule(edit, planned, runs, lastRun, skipped, following, streak, gaps);
  }

  /**
   * The first run of new times, or an earlier run of the former times that the new ones include.
   */
  private static long earlierOf(long firstSeconds, long formerSeconds, Cron cron) {
    return formerSeconds < firstSeconds && cron.next(formerSeconds - 1) == formerSeconds
        ? formerSeconds
        : firstSeconds;
  }

  private long after(long runSeconds) {
    return followingSeconds != null && runSeconds == plannedSeconds
        ? followingSeconds
        : rule.cron().next(runSeconds);
  }

  /**
   * The schedule, adjusted to a wall clock that may have been stepped. While the clock is in or
   * before a {@link Gap}, the next run is the first one there, and the regular run follows it.
   */
  Schedule following(EntryKey key, long nowMicros) {
    long lateMicros = nowMicros - deliverAtMicros(key);
    long nowSeconds = nowMicros / SECOND_MICROS;
    if (plannedSeconds <= nowSeconds && (!isInGap() || lateMicros <= LATE_MICROS_MAX)) {
      return this;
    }
    long regular = isInGap() ? followingSeconds : plannedSeconds;
    long inGap = nextInGaps(nowSeconds);
    if (inGap < regular) {
      return new Schedule(rule, inGap, runs, lastRun, skipped, regular, streak, gaps);
    }
    return isInGap()
        ? new Schedule(rule, regular, runs, lastRun, skipped, null, streak, gaps)
        : this;
  }

  private boolean isInGap() {
    return followingSeconds != null && gaps.stream().anyMatch(gap -> gap.holds(plannedSeconds));
  }

  private long nextInGaps(long afterSeconds) {
    return gaps.stream()
        .mapToLong(gap -> gap.nextRun(rule.cron(), afterSeconds))
        .reduce(Cron.NEVER, Math::min);
  }

  /** The run after another one, if the clock is not stepped. */
  private long expectedAfter(long runSeconds) {
    return isInGap() && runSeconds < followingSeconds
        ? Math.min(nextInGaps(runSeconds), followingSeconds)
        : after(runSeconds);
  }

  /** When the next run fires. */
  long deliverAtMicros(EntryKey key) {
    return plannedSeconds * SECOND_MICROS + rule.jitterMicros(key);
  }

  /** The runs that are due by a time, at least the next one. */
  Due due(EntryKey key, long nowMicros) {
    if (followingSeconds != null) {
      return new Due(plannedSeconds, 0, false, followingSeconds);
    }
    long lateMicros = Math.max(0, nowMicros - deliverAtMicros(key));
    var due = rule.cron().due(plannedSeconds, plannedSeconds + lateMicros / SECOND_MICROS);
    boolean tooLate = rule.skipsMissed() && lateMicros > LATE_MICROS_MAX;
    return new Due(due.last(), due.count() - 1, tooLate, rule.cron().next(due.last()));
  }

  /** The schedule after the latest due run has pushed a message. */
  Schedule ran(Due due, LastRun run) {
    return new Schedule(
        rule, due.nextSeconds, runs + 1, run, withMissed(due), null, null, gapsAfter(due));
  }

  /** The schedule after the latest due run was skipped. */
  Schedule left(Due due, Skip why) {
    var counts = withMissed(due);
    counts.merge(why, 1L, Long::sum);
    var longer =
        streak == null
            ? new Streak(1, due.plannedSeconds)
            : new Streak(streak.skips + 1, streak.sinceSeconds);
    return new Schedule(rule, due.nextSeconds, runs, lastRun, counts, null, longer, gapsAfter(due));
  }

  private List<Gap> gapsAfter(Due due) {
    return Gap.afterRun(gaps, plannedSeconds, due.plannedSeconds);
  }

  private Map<Skip, Long> withMissed(Due due) {
    var counts = new EnumMap<Skip, Long>(Skip.class);
    counts.putAll(skipped);
    counts.merge(Skip.MISSED, due.missed, Long::sum);
    return counts;
  }

  /** A planned instant as transaction ids and headers have it: {@code 2030-01-01T00:00:00Z}. */
  static String instant(long plannedSeconds) {
    return Instant.ofEpochSecond(plannedSeconds).toString();
  }

  /** Adds the fields that a schedule has beyond those of a timer. */
  void describe(ObjectNode timer, Timeline timeline) {
    timer
        .put("cron", rule.cron().expression())
        .put("timeZone", rule.cron().timeZone())
        .put("missed", rule.skipsMissed() ? ScheduleRule.SKIP : ScheduleRule.MISSED_DEFAULT)
        .put("overlap", rule.skipsOverlap() ? ScheduleRule.SKIP : ScheduleRule.OVERLAP_DEFAULT)
        .put("jitterSeconds", rule.jitterSeconds());
    LongStream.iterate(plannedSeconds, run -> run != Cron.NEVER, this::expectedAfter)
        .limit(RUNS_SHOWN)
        .mapToObj(run -> Times.text(run * SECOND_MICROS))
        .forEach(timer.putArray("nextRuns")::add);
    timer
        .put("runs", runs)
        .put(
            "lastRunAt",
            lastRun == null ? null : Times.text(timeline.wallMicros(lastRun.atMicros)));
    var counts = timer.putObject("skipped");
    for (var why : Skip.values()) {
      counts.put(why.word, skipped.getOrDefault(why, 0L));
    }
  }
}
