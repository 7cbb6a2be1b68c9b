package dev.queencell.measure.point;

import dev.queencell.measure.sample.Sample;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * The least-squares line through a size over the last third of a point's steady window. Both
 * numbers are NaN with fewer than two samples there.
 *
 * @param bytes where the line ends
 */
public record Growth(double bytesPerHour, double bytes) {
  private static final double MS_PER_HOUR = 3_600_000;

  /** Fits the samples inside {@code span} whose size is known. */
  public static Growth in(MeasuredSpan span, List<Sample> samples, ToLongFunction<Sample> size) {
    var known =
        samples.stream()
            .filter(one -> span.contains(one.monotonicMs()))
            .filter(one -> size.applyAsLong(one) != Sample.UNKNOWN)
            .toList();
    double meanMs = known.stream().mapToLong(Sample::monotonicMs).average().orElse(Double.NaN);
    double meanBytes = known.stream().mapToLong(size).average().orElse(Double.NaN);
    double products = 0;
    double squares = 0;
    for (var one : known) {
      double ms = one.monotonicMs() - meanMs;
      products += ms * (size.applyAsLong(one) - meanBytes);
      squares += ms * ms;
    }
    double perMs = products / squares;
    return new Growth(perMs * MS_PER_HOUR, meanBytes + perMs * (span.endMs() - meanMs));
  }

  /** As a point's summary has it, of {@code database} or {@code brokerMemory}. */
  public static Growth of(Point point, String what) {
    return new Growth(
        point.number(what + "Growth.bytesPerHour"), point.number(what + "Growth.bytes"));
  }

  /** How much the line rises in this time. */
  public double bytesIn(double seconds) {
    return bytesPerHour * seconds * 1000 / MS_PER_HOUR;
  }
}
