package dev.queencell.broker.host;

import dev.queencell.platform.Waits;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * The queue engine's only source of time. A broker uses the system's clock; a simulation test
 * substitutes its own. Thread-safe.
 */
public interface Clock {

  /** Monotonic time, like {@link System#nanoTime}: only differences have a meaning. */
  long nanoTime();

  /** Identifies the origin of {@link #nanoTime}; processes with the same id share that origin. */
  String bootId();

  /** Wall time, which may jump in both directions. */
  Instant instant();

  /** Wall time in microseconds since the epoch. */
  default long wallMicros() {
    return ChronoUnit.MICROS.between(Instant.EPOCH, instant());
  }

  /** Polls a wait with the monotonic time, at least four times a second, until the wait is over. */
  void poll(Waits.Wait wait);
}
