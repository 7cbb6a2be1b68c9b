package dev.queencell.measure.figure;

import dev.queencell.measure.figure.Series.Dot;
import dev.queencell.measure.point.MeasuredSpan;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.sample.Sample;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/**
 * Converts a benchmark run's samples to chart series over the seconds since its load began. The
 * load's start is mapped to the sampler's monotonic clock through the sample whose wall clock is
 * nearest, so that a step of the wall clock shifts nothing.
 *
 * <p>An unknown value, and a second without a sample, is a data point with the value NaN. More
 * samples than a screen can resolve are merged: counter increases are summed, and gauges keep their
 * maximum.
 */
final class Timeline {
  /** Two samples further apart than this many intervals have a second missing between them. */
  static final double TOLERATED_INTERVALS = 1.5;

  /** The axis begins this long before the load. */
  static final double FROM_SECONDS = -3;

  private static final int POINTS_MAX = 600;

  private static final double MS_PER_SECOND = 1000;

  private final Point point;
  private final double startMonotonicMs;

  Timeline(Point point) {
    this.point = point;
    this.startMonotonicMs = start(point);
  }

  private static double start(Point point) {
    var samples = point.usage().isEmpty() ? point.database() : point.usage();
    if (samples.isEmpty()) {
      return 0;
    }
    return Double.isFinite(point.startEpochMs())
        ? MeasuredSpan.monotonicMs(samples, point.startEpochMs())
        : samples.getFirst().monotonicMs();
  }

  double seconds(long monotonicMs) {
    return (monotonicMs - startMonotonicMs) / MS_PER_SECOND;
  }

  /** The increase of a counter per second, times {@code scale}. */
  List<Dot> rate(List<Sample> samples, String column, double scale) {
    return dots(samples, span -> quotient(span, column, Sample::spanMs) * (scale * MS_PER_SECOND));
  }

  /**
   * One counter's increase divided by another's, times {@code scale}; NaN where the other did not
   * move.
   */
  List<Dot> ratio(List<Sample> samples, String column, String by, double scale) {
    return dots(samples, span -> quotient(span, column, one -> known(one.value(by))) * scale);
  }

  /** The largest value of a gauge that is read with every sample. */
  List<Dot> state(List<Sample> samples, String column) {
    return state(samples, one -> one.value(column));
  }

  /** The same for a gauge that is computed from a sample. */
  List<Dot> state(List<Sample> samples, ToLongFunction<Sample> gauge) {
    return dots(samples, span -> known(span.stream().mapToLong(gauge).max().orElseThrow()));
  }

  /**
   * A counter's increase between two instants, in seconds of this axis. NaN when samples cover less
   * than half of the time.
   */
  double increase(List<Sample> samples, String column, double fromSeconds, double toSeconds) {
    var window =
        new MeasuredSpan(
            startMonotonicMs + fromSeconds * MS_PER_SECOND,
            startMonotonicMs + toSeconds * MS_PER_SECOND);
    return window.rate(samples, column) * window.seconds();
  }

  /**
   * A dot for each span of samples, in the order of time, with a break where samples are missing.
   */
  List<Dot> dots(List<Sample> samples, ToDoubleFunction<List<Sample>> value) {
    var shown = samples.stream().filter(this::isShown).toList();
    int together = Math.ceilDiv(shown.size(), POINTS_MAX);
    var dots = new ArrayList<Dot>();
    int from = 0;
    for (int to = 1; to <= shown.size(); to++) {
      double x = seconds(shown.get(to - 1).monotonicMs());
      boolean gap = to < shown.size() && isGap(shown.get(to - 1), shown.get(to));
      if (gap || to == shown.size() || to - from == together) {
        dots.add(new Dot(x, value.applyAsDouble(shown.subList(from, to))));
        from = to;
      }
      if (gap) {
        dots.add(new Dot((x + seconds(shown.get(to).monotonicMs())) / 2, Double.NaN));
      }
    }
    return dots;
  }

  boolean isShown(Sample sample) {
    return seconds(sample.monotonicMs()) >= FROM_SECONDS;
  }

  private boolean isGap(Sample before, Sample after) {
    double apart = after.monotonicMs() - (double) before.monotonicMs();
    return apart > point.intervalMs() * TOLERATED_INTERVALS;
  }

  private static double known(long value) {
    return value == Sample.UNKNOWN ? Double.NaN : value;
  }

  private static double quotient(List<Sample> span, String column, ToDoubleFunction<Sample> by) {
    double amount = span.stream().mapToDouble(one -> known(one.value(column))).sum();
    double divisor = span.stream().mapToDouble(by).sum();
    return divisor > 0 ? amount / divisor : Double.NaN;
  }
}
