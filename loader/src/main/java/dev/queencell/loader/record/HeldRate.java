package dev.queencell.loader.record;

import java.util.Locale;
import tools.jackson.databind.JsonNode;

/**
 * Whether the server sustained a run's offered rate. The run's pass or fail verdict only judges
 * whether messages were delivered correctly, so every summary line shows this beside it.
 *
 * @param achievedShare the smaller of pushed and delivered messages, divided by the offered ones
 * @param shedShare the part of the offered messages that the loader dropped without sending
 * @param p99Ms from a message's scheduled instant to its delivery; NaN when nothing was delivered
 * @param rampMaxMs the worst latency during the ramp-up; NaN without a ramp
 */
public record HeldRate(double achievedShare, double shedShare, double p99Ms, double rampMaxMs) {
  private static final double ACHIEVED_SHARE_MIN = 0.97;

  private static final double P99_MS_MAX = 1_000;

  /** Reads the steady window of a loader's record. */
  public static HeldRate of(JsonNode record) {
    double offered = number(record, "/offeredPerSec");
    double pushed = number(record, "/achievedPushPerSec");
    double delivered = number(record, "/deliveredPerSec");
    // A run without consumers delivers nothing, and is judged by its pushes.
    double achieved = delivered > 0 ? Math.min(pushed, delivered) : pushed;
    double shed = number(record, "/steadyTotals/shed");
    return new HeldRate(
        achieved / offered,
        shed / (offered * number(record, "/steadySeconds")),
        number(record, "/latencyMs/p99"),
        number(record, "/rampMaxLatencyMs"));
  }

  /** True when the figures show that the rate was not held; false also when they are unknown. */
  private boolean isMissed() {
    return achievedShare < ACHIEVED_SHARE_MIN || shedShare > 0 || p99Ms > P99_MS_MAX;
  }

  /** The judgement with its figures. */
  public String text() {
    if (!Double.isFinite(achievedShare)) {
      return "rate unknown";
    }
    return "%s (achieved %s%% of offered, shed %s%%, p99 %s ms)%s"
        .formatted(
            isMissed() ? "RATE NOT HELD" : "rate held",
            rounded(100 * achievedShare),
            rounded(100 * shedShare),
            rounded(p99Ms),
            rampText());
  }

  private String rampText() {
    if (Double.isNaN(rampMaxMs)) {
      return "";
    }
    return ", %s (worst latency %s ms)"
        .formatted(rampMaxMs > P99_MS_MAX ? "SLOW RAMP" : "ramp ok", rounded(rampMaxMs));
  }

  private static double number(JsonNode record, String pointer) {
    var value = record.at(pointer);
    return value.isNumber() ? value.doubleValue() : Double.NaN;
  }

  private static String rounded(double value) {
    return Double.isFinite(value) ? String.format(Locale.ROOT, "%.1f", value) : "?";
  }
}
