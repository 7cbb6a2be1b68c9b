package dev.queencell.measure.point;

import dev.queencell.measure.sample.Sample;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * How a size grew over the last third of a point's steady window: from its peak in the third before
 * to its peak in that one. A database's size is a sawtooth, since each vacuum shortens its files,
 * and a fitted line would depend on where the teeth fall. A number is NaN without its samples, and
 * so is the rate of a run that is too short for one.
 *
 * @param bytes the peak in the last third
 */
public record Growth(double bytesPerHour, double bytes) {
  private static final double MS_PER_HOUR = 3_600_000;

  /** The files grow in steps, and are reused only after a vacuum. */
  private static final int STEADY_SECONDS_MIN = 120;

  /** Why the run ended while a cell still fills up, so that a rate would predict nothing. */
  public static Optional<String> whyTooShort(Point point) {
    double seconds = point.number("steadySeconds");
    if (!(seconds >= STEADY_SECONDS_MIN)) {
      return Optional.of("that takes %d s of load".formatted(STEADY_SECONDS_MIN));
    }
    var options = Setup.of(point).options();
    int keptSeconds = Integer.parseInt(options.getOrDefault("completed-retention", "0"));
    return keptSeconds > seconds / 2 && point.number("achievedPushPerSec") > 0
        ? Optional.of(
            "messages are kept for %d s, which is over half of the run; lower -completed-retention"
                .formatted(keptSeconds))
        : Optional.empty();
  }

  /** Compares {@code span} of a point with the equally long one before it. */
  public static Growth in(
      Point point, MeasuredSpan span, List<Sample> samples, ToLongFunction<Sample> size) {
    double ms = span.endMs() - span.startMs();
    var before = new MeasuredSpan(span.startMs() - ms, span.startMs());
    double peak = span.max(samples, size);
    return of(point, (peak - before.max(samples, size)) / ms * MS_PER_HOUR, peak);
  }

  /** As a point's summary has it, of {@code database} or {@code brokerMemory}. */
  public static Growth of(Point point, String what) {
    return of(
        point, point.number(what + "Growth.bytesPerHour"), point.number(what + "Growth.bytes"));
  }

  private static Growth of(Point point, double bytesPerHour, double bytes) {
    return new Growth(whyTooShort(point).isPresent() ? Double.NaN : bytesPerHour, bytes);
  }

  /** How much the size grows in this time. */
  public double bytesIn(double seconds) {
    return bytesPerHour * seconds * 1000 / MS_PER_HOUR;
  }
}
