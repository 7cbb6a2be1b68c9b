package dev.queencell.loader.measure;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import org.HdrHistogram.AtomicHistogram;
import org.HdrHistogram.Histogram;

/**
 * Records the offered messages and the end-to-end latencies of a load run's measured period, in
 * time slices of equal length. Thread-safe.
 */
public final class Slices {
  /** A slice's histogram takes about 190 KB. */
  public static final int COUNT_MAX = 200;

  private final SteadyWindow window;
  private final long sliceNanos;
  private final List<Slice> slices;

  /**
   * The messages that were due during one slice, whenever they arrived.
   *
   * @param latencyMicros has a value for each that was delivered
   */
  public record Slice(
      long startNanos, LongAdder offered, LongAdder shed, Histogram latencyMicros) {}

  /** Divides the window into whole slices; into none if {@code seconds} is 0. */
  Slices(SteadyWindow window, int seconds) {
    this.window = window;
    sliceNanos = TimeUnit.SECONDS.toNanos(seconds);
    slices =
        LongStream.range(0, seconds == 0 ? 0 : (long) window.seconds() / seconds)
            .mapToObj(i ->
                new Slice(
                    window.startNanos + i * sliceNanos,
                    new LongAdder(),
                    new LongAdder(),
                    new AtomicHistogram(Latencies.HIGHEST_MICROS, Latencies.SIGNIFICANT_DIGITS)))
            .toList();
  }

  void count(Counter counter, long count, long dueNanos) {
    var slice = at(dueNanos);
    if (slice != null && counter == Counter.OFFERED) {
      slice.offered.add(count);
    } else if (slice != null && counter == Counter.SHED) {
      slice.shed.add(count);
    }
  }

  void latency(long nanos, long dueNanos) {
    var slice = at(dueNanos);
    if (slice != null) {
      slice.latencyMicros.recordValue(Math.clamp(nanos / 1000, 0, Latencies.HIGHEST_MICROS));
    }
  }

  /** Null outside the slices. */
  private Slice at(long nanoTime) {
    long offset = nanoTime - window.startNanos;
    boolean inside = offset >= 0 && offset < slices.size() * sliceNanos;
    return inside ? slices.get((int) (offset / sliceNanos)) : null;
  }

  public long seconds() {
    return TimeUnit.NANOSECONDS.toSeconds(sliceNanos);
  }

  /** The slices in order, without those that an early end of the run cut off. */
  public List<Slice> completed() {
    return slices.stream().filter(one -> window.endNanos() - one.startNanos >= sliceNanos).toList();
  }
}
