package dev.queencell.measure.sample;

import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/**
 * One row of a benchmark's sample file: the counters' increases over the span that ended at this
 * instant, and the gauges' values at that instant.
 *
 * @param monotonicMs since the sampler started; never steps
 * @param epochMs the wall clock at the same instant; may step
 * @param spanMs the span of the row's increases; 0 for a first row, which has none
 * @param labels what the row is about, such as the process
 * @param values by column; null for an unknown number
 */
public record Sample(
    long monotonicMs,
    long epochMs,
    long spanMs,
    Map<String, String> labels,
    Function<String, Long> values) {

  /** A number that is not known. */
  public static final long UNKNOWN = -1;

  /** The label, empty when the line has none of that name. */
  public String label(String name) {
    return labels.getOrDefault(name, "");
  }

  /** The value, {@link #UNKNOWN} when the line has none of that name. */
  public long value(String name) {
    return Objects.requireNonNullElse(values.apply(name), UNKNOWN);
  }

  /** A unit's memory that the kernel can't take back; {@link #UNKNOWN} without both numbers. */
  public long memoryWithoutCacheBytes() {
    long all = value("memoryBytes");
    long cache = value("pageCacheBytes");
    return all == UNKNOWN || cache == UNKNOWN ? UNKNOWN : Math.max(0, all - cache);
  }

  /** The event of a line of waits, such as {@code IO/WalSync}. */
  public String waitEvent() {
    return label("waitEventType") + '/' + label("waitEvent");
  }
}
