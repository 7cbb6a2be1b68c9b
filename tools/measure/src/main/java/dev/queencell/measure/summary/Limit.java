package dev.queencell.measure.summary;

import java.util.Locale;
import java.util.stream.DoubleStream;
import tools.jackson.databind.JsonNode;

/**
 * The bottleneck of a benchmark run (point), in a queue installation (cell) that may have a CPU
 * limit (cap). The first rule that holds decides:
 *
 * <ol>
 *   <li>{@code quota}: less than 97% of the offered messages were delivered, and refusals by quota
 *       (status 429, 403 or 413) are at least half of the shortfall.
 *   <li>{@code cpu-cap}: at least 20% of the cap's periods were throttled, or the cell used at
 *       least 90% of its cap. This also holds for a point that delivered everything, since the cap
 *       sets its latency.
 *   <li>{@code nothing}: the rate was held.
 *   <li>{@code memory}: the cell waited for memory at least half of the time.
 *   <li>{@code cpu-wait}: it waited for a CPU at least half of the time, although it was below its
 *       cap. So the machine's CPUs were taken.
 *   <li>{@code loader}: the loader reports that it was saturated.
 *   <li>{@code cpu-cap} again: without a cap, cell and loader used at least 90% of the machine.
 *   <li>{@code commits}: messages were delivered, and the broker waited for its commits at least
 *       half of the time, not counting the cell's waits for a CPU or for memory, which lengthen a
 *       commit too.
 *   <li>{@code unknown}: nothing that was measured explains it, as when pops are paused.
 * </ol>
 *
 * <p>A saturated loader adds to the latencies, which the record notes in any case. On a small
 * machine it saturates when the cell reaches its cap, and then the cap is what to raise.
 */
enum Limit {
  NOTHING,
  CPU_CAP,
  CPU_WAIT,
  MEMORY,
  COMMITS,
  LOADER,
  QUOTA,
  UNKNOWN;

  static final double ENOUGH_DELIVERED = 0.97;
  static final double QUOTA_PART = 0.5;
  static final double MUCH_THROTTLED = 0.2;
  static final double CAP_USED = 0.9;
  static final double MUCH_WAITING = 0.5;

  /**
   * The parts of the time in which the broker waited for a commit, and in which some thread of the
   * cell waited for a CPU or for memory (the kernel's pressure).
   */
  record Waits(double commitShare, double cpuShare, double memoryShare) {
    double onlyCommitShare() {
      return commitShare - DoubleStream.of(cpuShare, memoryShare).filter(Double::isFinite).sum();
    }
  }

  /**
   * The measurements from which a benchmark run's bottleneck is determined. An unknown number is
   * NaN, and satisfies no rule.
   *
   * @param rateHeld whether the point had a fixed rate, and held it
   * @param capped whether the cell has a cap
   * @param deliveredPerSec in a run without consumers, the accepted messages
   * @param refusedPerSec messages refused by quota
   * @param cpus the cap, or the machine's CPUs where there is none
   * @param coresUsed against {@code cpus}: the cell's, and without a cap the loader's too
   */
  record Evidence(
      boolean rateHeld,
      boolean loaderSaturated,
      boolean capped,
      double offeredPerSec,
      double deliveredPerSec,
      double refusedPerSec,
      Waits waits,
      double throttledShare,
      double coresUsed,
      double cpus) {}

  static Limit of(Evidence seen) {
    boolean delivered =
        seen.offeredPerSec() > 0
            && seen.deliveredPerSec() >= ENOUGH_DELIVERED * seen.offeredPerSec();
    if (!delivered
        && seen.refusedPerSec() > 0
        && seen.refusedPerSec() >= QUOTA_PART * (seen.offeredPerSec() - seen.deliveredPerSec())) {
      return QUOTA;
    }
    boolean full = seen.coresUsed() >= CAP_USED * seen.cpus();
    if (seen.throttledShare() >= MUCH_THROTTLED || (seen.capped() && full)) {
      return CPU_CAP;
    }
    if (delivered && seen.rateHeld()) {
      return NOTHING;
    }
    if (seen.waits().memoryShare() >= MUCH_WAITING) {
      return MEMORY;
    }
    if (seen.waits().cpuShare() >= MUCH_WAITING) {
      return CPU_WAIT;
    }
    if (seen.loaderSaturated()) {
      return LOADER;
    }
    if (full) {
      return CPU_CAP;
    }
    return seen.deliveredPerSec() > 0 && seen.waits().onlyCommitShare() >= MUCH_WAITING
        ? COMMITS
        : UNKNOWN;
  }

  /** As the summary spells it. */
  String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Messages refused by a quota, per second of the steady window: of those whose push failed in it,
   * the part that the status 429, 403 or 413 has among all failed pushes. 0 when nothing was
   * refused.
   */
  static double refusedPerSec(JsonNode record) {
    double refused =
        errors(record, "push.429") + errors(record, "push.403") + errors(record, "push.413");
    double failed = record.path("steadyTotals").path("pushFailed").asDouble(0);
    double seconds = record.path("steadySeconds").asDouble(0);
    return refused > 0 && seconds > 0 ? failed * refused / errors(record, "push.") / seconds : 0;
  }

  private static double errors(JsonNode record, String prefix) {
    return record.path("errors").properties().stream()
        .filter(kind -> kind.getKey().startsWith(prefix))
        .mapToDouble(kind -> kind.getValue().doubleValue(0))
        .sum();
  }
}
