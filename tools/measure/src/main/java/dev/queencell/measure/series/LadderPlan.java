package dev.queencell.measure.series;

import dev.queencell.cell.rate.HeldRate;
import java.util.List;

/**
 * The options of a search for the highest sustainable rate, with benchmark runs (points) at rising
 * rates.
 *
 * @param target {@code proxy} or {@code broker}
 * @param shape the name of the predefined load
 * @param loaderOptions as given to the loader, without rate and durations
 * @param rates ascending
 * @param refine how many rates are tried between the highest that passed and the next that did not
 * @param p99LimitMs the latency that a point may have at p99
 * @param achievedShareMin the part of the offered messages that a point must reach, 0 to 1
 */
record LadderPlan(
    String target,
    String shape,
    List<String> loaderOptions,
    List<Double> rates,
    int refine,
    double p99LimitMs,
    double achievedShareMin,
    int seconds,
    int drainSeconds,
    int warmupSeconds) {

  static final double ACHIEVED_SHARE_MIN = HeldRate.ACHIEVED_SHARE_MIN;

  private static final int REFINE_MAX = 10;

  LadderPlan {
    if (refine < 0 || refine > REFINE_MAX) {
      throw new IllegalArgumentException(
          "--refine is %d; it takes 0 to %d".formatted(refine, REFINE_MAX));
    }
    if (!(p99LimitMs > 0)) {
      throw new IllegalArgumentException(
          "--p99-limit-ms is %s; it takes milliseconds above 0".formatted(p99LimitMs));
    }
  }
}
