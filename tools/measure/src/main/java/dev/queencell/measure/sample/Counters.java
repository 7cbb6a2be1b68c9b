package dev.queencell.measure.sample;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Turns readings of cumulative counters into increases. A counter that was reset to 0 (its
 * generation changed, or it went down) has increased by its current value. What it counted between
 * the last reading and the reset is lost, and never shows as a negative number. Not thread-safe.
 */
final class Counters {
  private record Reading(String generation, long total) {}

  private final Map<String, Reading> last = new HashMap<>();

  /** The increase since the counter's last reading; nothing for its first one. */
  Optional<Long> increase(String name, String generation, long total) {
    var before = last.put(name, new Reading(generation, total));
    if (before == null) {
      return Optional.empty();
    }
    boolean beganAgain = !generation.equals(before.generation) || total < before.total;
    return Optional.of(beganAgain ? total : total - before.total);
  }
}
