package dev.queencell.measure.point;

import dev.queencell.measure.file.Numbers;

/**
 * Whether the server sustained the offered rate of a benchmark run. The run's pass or fail verdict
 * only covers correct delivery, so every summary line shows this beside it. The load generator's
 * final output uses the same rule.
 *
 * @param achievedShare the smaller of pushed and delivered messages, divided by the offered ones
 * @param shedShare the part of the offered messages that the loader dropped without sending
 * @param rampMaxMs the worst latency during the ramp-up; NaN without a ramp
 */
public record HeldRate(double achievedShare, double shedShare, double p99Ms, double rampMaxMs) {
  public static final double ACHIEVED_SHARE_MIN = 0.97;

  private static final double P99_MS_MAX = 1_000;

  /** The figures of a point's steady window. */
  public static HeldRate of(Point point) {
    double offered = point.number("offeredPerSec");
    double pushed = point.number("achievedPushPerSec");
    double delivered = point.number("deliveredPerSec");
    // A run without consumers delivers nothing, and is judged by its pushes.
    double achieved = delivered > 0 ? Math.min(pushed, delivered) : pushed;
    double shed = point.number("steadyTotals.shed");
    return new HeldRate(
        achieved / offered,
        shed / (offered * point.number("steadySeconds")),
        point.number("latencyMs.p99"),
        point.number("rampMaxLatencyMs"));
  }

  /** True when the figures show that the rate was not held; false also when they are unknown. */
  public boolean isMissed() {
    return achievedShare < ACHIEVED_SHARE_MIN || shedShare > 0 || p99Ms > P99_MS_MAX;
  }

  /** Whether a message of the ramp took longer than the steady window's p99 may. */
  public boolean hasSlowRamp() {
    return rampMaxMs > P99_MS_MAX;
  }

  /** The judgement with its figures. */
  public String text() {
    if (!Double.isFinite(achievedShare)) {
      return "rate unknown";
    }
    return "%s (achieved %s of offered, shed %s, p99 %s ms)%s"
        .formatted(
            isMissed() ? "RATE NOT HELD" : "rate held",
            Numbers.percent(achievedShare),
            Numbers.percent(shedShare),
            Numbers.rounded(p99Ms, 1),
            rampText());
  }

  private String rampText() {
    if (Double.isNaN(rampMaxMs)) {
      return "";
    }
    return ", %s (worst latency %s ms)"
        .formatted(hasSlowRamp() ? "SLOW RAMP" : "ramp ok", Numbers.rounded(rampMaxMs, 1));
  }
}
