package dev.queencell.measure.figure;

import dev.queencell.measure.figure.Series.Dot;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.point.Window;
import dev.queencell.measure.sample.Sample;
import java.util.ArrayList;
import java.util.List;

/**
 * A point's samples over the seconds since its load began. Where the loader began on the sampler's
 * monotonic clock is found through the sample whose wall clock is nearest, so that a step of the
 * wall clock moves nothing.
 *
 * <p>A value that is not known, and a second without a sample, is a point whose value is NaN. More
 * samples than can be told apart on a screen are taken together: increases are added up, of states
 * the largest counts.
 */
final class Timeline {
  /** Two samples further apart than this many intervals have a second missing between them. */
  static final double TOLERATED_INTERVALS = 1.5;

  /** What came before the load is drawn from here on. */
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
        ? Window.monotonicMs(samples, point.startEpochMs())
        : samples.getFirst().monotonicMs();
  }

  double seconds(long monotonicMs) {
    return (monotonicMs - startMonotonicMs) / MS_PER_SECOND;
  }

  /** The increase of a counter per second, times {@code scale}. */
  List<Dot> rate(List<Sample> samples, String column, double scale) {
    return ratio(samples, column, null, scale * MS_PER_SECOND);
  }

  /** One counter's increase by another's, times {@code scale}; NaN where the other stood still. */
  List<Dot> ratio(List<Sample> samples, String column, String by, double scale) {
    var out = new ArrayList<Dot>();
    for (var span : spans(samples)) {
      double amount = 0;
      double divisor = 0;
      for (var sample : span) {
        amount += known(sample.value(column));
        divisor += by == null ? sample.spanMs() : known(sample.value(by));
      }
      add(out, span, divisor > 0 ? amount / divisor * scale : Double.NaN);
    }
    return out;
  }

  /** The largest value of a state that is read with every sample. */
  List<Dot> state(List<Sample> samples, String column) {
    var out = new ArrayList<Dot>();
    for (var span : spans(samples)) {
      long largest = span.stream().mapToLong(sample -> sample.value(column)).max().orElseThrow();
      add(out, span, known(largest));
    }
    return out;
  }

  /**
   * What a counter grew by between two instants, in seconds of this axis. NaN when samples cover
   * less than half of the time.
   */
  double increase(List<Sample> samples, String column, double fromSeconds, double toSeconds) {
    var window =
        new Window(
            startMonotonicMs + fromSeconds * MS_PER_SECOND,
            startMonotonicMs + toSeconds * MS_PER_SECOND);
    return window.rate(samples, column) * window.seconds();
  }

  /** Samples that are drawn as one point. */
  List<List<Sample>> spans(List<Sample> samples) {
    var shown = samples.stream().filter(this::isShown).toList();
    int together = Math.ceilDiv(shown.size(), POINTS_MAX);
    var spans = new ArrayList<List<Sample>>();
    List<Sample> span = List.of();
    for (var sample : shown) {
      if (span.isEmpty() || span.size() >= together || isGap(span.getLast(), sample)) {
        span = new ArrayList<>();
        spans.add(span);
      }
      span.add(sample);
    }
    return spans;
  }

  boolean isShown(Sample sample) {
    return seconds(sample.monotonicMs()) >= FROM_SECONDS;
  }

  /** Adds a point, behind a break where samples are missing before it. */
  void add(List<Dot> out, List<Sample> span, double value) {
    double x = seconds(span.getLast().monotonicMs());
    double from = seconds(span.getFirst().monotonicMs());
    double widthMs = point.intervalMs() * TOLERATED_INTERVALS;
    if (!out.isEmpty() && (from - out.getLast().x()) * MS_PER_SECOND > widthMs) {
      out.add(new Dot((from + out.getLast().x()) / 2, Double.NaN));
    }
    out.add(new Dot(x, value));
  }

  private boolean isGap(Sample before, Sample after) {
    double apart = after.monotonicMs() - (double) before.monotonicMs();
    return apart > point.intervalMs() * TOLERATED_INTERVALS;
  }

  private static double known(long value) {
    return value == Sample.UNKNOWN ? Double.NaN : value;
  }
}
