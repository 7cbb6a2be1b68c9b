package dev.queencell.measure.sample;

import java.util.HashMap;
import java.util.Map;

/**
 * The two clocks of a record: spans and the schedule go by the monotonic one, the wall clock is
 * written beside it so that a line can be found in a log. Thread-safe.
 */
record Clock(long startNanos) {
  Instant now() {
    return new Instant((System.nanoTime() - startNanos) / 1_000_000, System.currentTimeMillis());
  }

  /** One instant: since the sampler started, and by the wall clock. */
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
