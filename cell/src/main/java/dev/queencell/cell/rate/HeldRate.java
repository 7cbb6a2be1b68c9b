package dev.queencell.cell.rate;

import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import tools.jackson.databind.JsonNode;

/**
 * Whether the server sustained a load test's offered rate. The test's verdict only says whether
 * every message is accounted for, so every summary line shows this beside it.
 *
 * @param achievedShare the smaller of pushed and delivered messages, divided by the offered ones
 * @param shedShare the part of the offered messages that the loader dropped without sending
 * @param p99Ms from a message's scheduled instant to its delivery; NaN when nothing was delivered
 * @param rampMaxMs the worst latency during the ramp-up; NaN without a ramp
 */
public record HeldRate(
    Load load, double achievedShare, double shedShare, double p99Ms, double rampMaxMs) {
  public static final double ACHIEVED_SHARE_MIN = 0.97;

  private static final double P99_MS_MAX = 1_000;

  /** The records that 2.0 wrote have no field {@code closedLoop}. */
  private static final Set<String> CLOSED_LOOP_MODES = Set.of("max", "order");

  /** What a load test asked of the server. */
  public enum Load {
    /** To accept and deliver messages at a fixed rate. */
    PACED,
    /** To accept messages at a fixed rate, without consumers. */
    PUSH_ONLY,
    /** Each push follows the response to the one before, so there is no rate to hold. */
    CLOSED_LOOP
  }

  /**
   * Reads the steady window of a load test.
   *
   * @param field looks a name up in the loader's record, or in its summary
   */
  public static HeldRate of(Function<String, JsonNode> field) {
    var paced = field.apply("pushOnly").asBoolean(false) ? Load.PUSH_ONLY : Load.PACED;
    boolean isClosed =
        field.apply("closedLoop").asBoolean(false)
            || CLOSED_LOOP_MODES.contains(field.apply("mode").asString(""));
    var load = isClosed ? Load.CLOSED_LOOP : paced;
    double offered = number(field.apply("offeredPerSec"));
    double pushed = number(field.apply("achievedPushPerSec"));
    double delivered = number(field.apply("deliveredPerSec"));
    double shed = number(field.apply("steadyTotals").path("shed"));
    return new HeldRate(
        load,
        (load == Load.PUSH_ONLY ? pushed : Math.min(pushed, delivered)) / offered,
        shed / (offered * number(field.apply("steadySeconds"))),
        number(field.apply("latencyMs").path("p99")),
        number(field.apply("rampMaxLatencyMs")));
  }

  /** Whether there was a rate to hold, and the figures to judge it. */
  public boolean isJudged() {
    return load != Load.CLOSED_LOOP && Double.isFinite(achievedShare);
  }

  /** Whether too few of the offered messages arrived; never in a closed loop. */
  public boolean fellShort() {
    return isJudged() && achievedShare < ACHIEVED_SHARE_MIN;
  }

  public boolean isMissed() {
    return fellShort() || (isJudged() && (shedShare > 0 || p99Ms > P99_MS_MAX));
  }

  public boolean isHeld() {
    return isJudged() && !isMissed();
  }

  /** Whether a message of the ramp took longer than the steady window's p99 may. */
  public boolean hasSlowRamp() {
    return rampMaxMs > P99_MS_MAX;
  }

  /** The judgement with its figures. */
  public String text() {
    if (!isJudged()) {
      return load == Load.CLOSED_LOOP ? "no fixed rate (closed loop)" : "rate unknown";
    }
    return "%s (achieved %s%% of offered, shed %s%%, %s)%s"
        .formatted(
            isMissed() ? "RATE NOT HELD" : "rate held",
            rounded(100 * achievedShare),
            rounded(100 * shedShare),
            load == Load.PUSH_ONLY ? "no consumers" : "p99 " + rounded(p99Ms) + " ms",
            rampText());
  }

  private String rampText() {
    if (Double.isNaN(rampMaxMs)) {
      return "";
    }
    return ", %s (worst latency %s ms)"
        .formatted(hasSlowRamp() ? "SLOW RAMP" : "ramp ok", rounded(rampMaxMs));
  }

  private static double number(JsonNode value) {
    return value.isNumber() ? value.doubleValue() : Double.NaN;
  }

  private static String rounded(double value) {
    return Double.isFinite(value) ? String.format(Locale.ROOT, "%.1f", value) : "?";
  }
}
