package dev.queencell.measure.series;

import java.util.List;
import java.util.Optional;

/**
 * Searches for a queue installation's highest sustainable message rate (its ceiling), with
 * benchmark runs at rising rates.
 *
 * <p>A step passes when its messages are verified, at least 97% of the offered messages were pushed
 * and delivered, and p99 is within its limit. The climb ends at the first step that fails by
 * verification or throughput, or at the second in a row that fails by p99 alone: on a shared
 * machine one slow step can be noise, two are not. Then a few rates between the highest passing and
 * the next failing one narrow the gap. The ceiling is the highest rate that passed.
 *
 * <p>The next step follows from the plan and the measured steps alone, so an interrupted search
 * resumes where it ended.
 *
 * @param rungs the measured steps in ascending order of their rates, each rate once
 */
record Ladder(LadderPlan plan, List<Rung> rungs) {
  private static final int P99_FAILURES_MAX = 2;

  /** A shared machine can't resolve two rates that are closer than this. */
  private static final double NARROW_ENOUGH = 1.04;

  Ladder {
    rungs = rungs.stream().sorted(Rung.BY_RATE).toList();
  }

  /** The rate to be measured next; nothing when the ladder is done. */
  Optional<Double> next() {
    int late = 0;
    for (double rate : plan.rates()) {
      var rung = rung(rate);
      if (rung.isEmpty()) {
        return Optional.of(rate);
      }
      late = rung.get().outcome(plan) == Rung.Outcome.P99 ? late + 1 : 0;
      if (late == P99_FAILURES_MAX || rung.get().outcome(plan).compareTo(Rung.Outcome.P99) < 0) {
        break;
      }
    }
    return refinement();
  }

  /** The highest step that passed. */
  Optional<Rung> ceiling() {
    return rungs.stream().filter(Rung::passes).reduce((lower, higher) -> higher);
  }

  /** The lowest step above the ceiling; nothing when no step above it was measured. */
  Optional<Rung> limit() {
    double ceiling = ceiling().map(Rung::ratePerSec).orElse(0.0);
    return rungs.stream().filter(rung -> rung.ratePerSec() > ceiling).findFirst();
  }

  /**
   * The reason why the step above the ceiling failed: {@code verdict}, {@code latency} when
   * everything arrived, else what limited that point. Empty when nothing failed.
   */
  String limitedBy() {
    if (limit().isEmpty()) {
      return "";
    }
    return switch (limit().get().outcome(plan)) {
      case VERDICT -> "verdict";
      case P99 -> "latency";
      case ACHIEVED, PASSED -> limit().get().point().text("limitedBy");
    };
  }

  private Optional<Double> refinement() {
    long done = rungs.stream().filter(rung -> !plan.rates().contains(rung.ratePerSec())).count();
    var low = ceiling();
    var high = limit();
    if (done >= plan.refine() || low.isEmpty() || high.isEmpty()) {
      return Optional.empty();
    }
    double lowRate = low.get().ratePerSec();
    double highRate = high.get().ratePerSec();
    return highRate / lowRate < NARROW_ENOUGH
        ? Optional.empty()
        : Optional.of(Rates.between(lowRate, highRate));
  }

  Optional<Rung> rung(double rate) {
    return rungs.stream().filter(rung -> rung.ratePerSec() == rate).findFirst();
  }
}
