package dev.queencell.measure.point;

import dev.queencell.measure.sample.Sample;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * The time span of a benchmark run that its results are computed from, on the resource sampler's
 * monotonic clock.
 *
 * @param startMs inclusive
 * @param endMs exclusive
 */
public record MeasuredSpan(double startMs, double endMs) {
  private static final double MS_PER_SECOND = 1000.0;

  /** If less than this share of the window is sampled, its rates are unknown. */
  private static final double COVERAGE_MIN = 0.5;

  /** The window of a run without samples: it contains nothing, and its length is not known. */
  public static final MeasuredSpan NONE = new MeasuredSpan(Double.NaN, Double.NaN);

  /** A counter's increase within a time window, and how much of the window the samples cover. */
  public record Total(double amount, double coveredMs) {
    /** Per second of the time that samples cover; NaN when they cover none. */
    public double perSecond() {
      return amount / coveredMs * MS_PER_SECOND;
    }

    public boolean isKnown() {
      return coveredMs > 0;
    }
  }

  /**
   * The window that a loader names by the wall clock. Its length comes from the loader's own
   * monotonic clock, so that a step of the wall clock in the middle of it changes nothing.
   */
  public static MeasuredSpan at(List<Sample> samples, long startEpochMs, double seconds) {
    double startMs = monotonicMs(samples, (double) startEpochMs);
    return new MeasuredSpan(startMs, startMs + Math.round(seconds * MS_PER_SECOND));
  }

  /**
   * Where an instant of the wall clock lies on the sampler's monotonic clock, by the sample whose
   * wall clock is nearest.
   */
  public static double monotonicMs(List<Sample> samples, double epochMs) {
    var byDistance = Comparator.comparingDouble((Sample one) -> Math.abs(one.epochMs() - epochMs));
    var nearest = Collections.min(samples, byDistance);
    return nearest.monotonicMs() + epochMs - nearest.epochMs();
  }

  /** All that was sampled. */
  public static MeasuredSpan whole(List<Sample> samples) {
    return new MeasuredSpan(samples.getFirst().monotonicMs(), samples.getLast().monotonicMs());
  }

  public double seconds() {
    return (endMs - startMs) / MS_PER_SECOND;
  }

  public MeasuredSpan lastThird() {
    return new MeasuredSpan(endMs - (endMs - startMs) / 3, endMs);
  }

  public boolean contains(long monotonicMs) {
    return monotonicMs >= startMs && monotonicMs < endMs;
  }

  /**
   * The increases of a counter inside the window. A sample whose span crosses the window's edge
   * gives the part of its increase that its time inside has; a span that covers seconds in which no
   * sample was taken counts whole.
   */
  public Total total(List<Sample> samples, String column) {
    double amount = 0;
    double coveredMs = 0;
    for (var sample : samples) {
      long value = sample.value(column);
      double insideMs = insideMs(sample.monotonicMs() - sample.spanMs(), sample.monotonicMs());
      if (value != Sample.UNKNOWN && insideMs > 0) {
        amount += value * insideMs / sample.spanMs();
        coveredMs += insideMs;
      }
    }
    return new Total(amount, coveredMs);
  }

  /** The largest value of a gauge inside the window; NaN when none is known. */
  public double max(List<Sample> samples, ToLongFunction<Sample> gauge) {
    return samples.stream()
        .filter(sample -> contains(sample.monotonicMs()))
        .mapToLong(gauge)
        .filter(value -> value != Sample.UNKNOWN)
        .asDoubleStream()
        .max()
        .orElse(Double.NaN);
  }

  /** A counter's increase per second; NaN when too little of the window was sampled. */
  public double rate(List<Sample> samples, String column) {
    var total = total(samples, column);
    return total.coveredMs() >= COVERAGE_MIN * (endMs - startMs) ? total.perSecond() : Double.NaN;
  }

  /** How much of a span lies inside the window. */
  public double insideMs(long fromMs, long toMs) {
    return Math.max(0, Math.min((double) toMs, endMs) - Math.max((double) fromMs, startMs));
  }
}
