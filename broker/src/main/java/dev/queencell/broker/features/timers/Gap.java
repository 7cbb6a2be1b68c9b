package dev.queencell.broker.features.timers;

import java.util.List;
import java.util.stream.Stream;

/**
 * An interval of wall time in which a cron schedule has not run: the time before it was created, or
 * a period of missed runs. Such an interval may result from a wrong clock. If the clock is set back
 * into a gap, the schedule runs there; outside of gaps it never repeats a run.
 *
 * @param afterSeconds exclusive
 * @param beforeSeconds exclusive
 */
record Gap(long afterSeconds, long beforeSeconds) {
  /** The number of gaps that a schedule keeps, the newest ones. */
  private static final int KEPT_MAX = 3;

  boolean holds(long seconds) {
    return afterSeconds < seconds && seconds < beforeSeconds;
  }

  /** The first run in this gap after an instant, or {@link Cron#NEVER}. */
  long nextRun(Cron cron, long seconds) {
    long run = seconds < beforeSeconds ? cron.next(Math.max(seconds, afterSeconds)) : Cron.NEVER;
    return holds(run) ? run : Cron.NEVER;
  }

  /** The gaps after a run was taken, while those from {@code firstDue} up to it were missed. */
  static List<Gap> afterRun(List<Gap> gaps, long firstDue, long run) {
    var left = gaps.stream().map(gap -> gap.holds(run) ? new Gap(run, gap.beforeSeconds) : gap);
    var missed = firstDue < run ? new Gap(firstDue - 1, run) : null;
    var all = Stream.concat(left, Stream.ofNullable(missed)).toList();
    return all.subList(Math.max(0, all.size() - KEPT_MAX), all.size());
  }
}
