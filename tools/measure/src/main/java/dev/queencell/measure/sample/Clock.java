package dev.queencell.measure.sample;

import java.util.HashMap;
import java.util.Map;

/**
 * The two clocks of the sampler, which records a benchmark's resource use. Durations and the
 * schedule use the monotonic clock; the wall clock is written beside it, so that a sample can be
 * matched with logs. Thread-safe.
 */
record Clock(long startNanos) {
  Instant now() {
    return new Instant((System.nanoTime() - startNanos) / 1_000_000, System.currentTimeMillis());
  }

  /** One instant on both clocks: milliseconds since the sampler started, and since the epoch. */
  record Instant(long monotonicMs, long epochMs) {
    /** A line of a sample file, whose span began at {@code since}; null for a line without one. */
    Map<String, Object> line(Instant since, Map<String, ?> cells) {
      var line = new HashMap<String, Object>(cells);
      line.put("monotonicMs", monotonicMs);
      line.put("epochMs", epochMs);
      line.put("spanMs", since == null ? 0 : monotonicMs - since.monotonicMs);
      return line;
    }
  }
}
