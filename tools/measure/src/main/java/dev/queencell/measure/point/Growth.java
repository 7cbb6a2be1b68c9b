package dev.queencell.measure.point;

import dev.queencell.measure.sample.Sample;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * How a size grew over the last third of a point's steady window: from its peak in the third before
 * to its peak in that one. A database's size is a sawtooth, since each vacuum shortens its files,
 * and a fitted line would depend on where the teeth fall. A number is NaN without its samples.
 *
 * @param bytes the peak in the last third
 */
public record Growth(double bytesPerHour, double bytes) {
  private static final double MS_PER_HOUR = 3_600_000;

  /** Compares {@code span} with the equally long one before it. */
  public static Growth in(MeasuredSpan span, List<Sample> samples, ToLongFunction<Sample> size) {
    double ms = span.endMs() - span.startMs();
    var before = new MeasuredSpan(span.startMs() - ms, span.startMs());
    double peak = known(span.max(samples, size));
    return new Growth((peak - known(before.max(samples, size))) / ms * MS_PER_HOUR, peak);
  }

  private static double known(long bytes) {
    return bytes == Sample.UNKNOWN ? Double.NaN : bytes;
  }

  /** As a point's summary has it, of {@code database} or {@code brokerMemory}. */
  public static Growth of(Point point, String what) {
    return new Growth(
        point.number(what + "Growth.bytesPerHour"), point.number(what + "Growth.bytes"));
  }

  /** How much the size grows in this time. */
  public double bytesIn(double seconds) {
    return bytesPerHour * seconds * 1000 / MS_PER_HOUR;
  }
}
