package dev.queencell.broker.writer;

import dev.queencell.broker.host.Clock;

/**
 * The time of messages: microseconds since the epoch that never go back and never repeat. Starts at
 * the wall clock, or behind the newest time ever given out, and advances with the monotonic clock:
 * a jump of the wall clock changes nothing. Used by one thread.
 */
final class MessageClock {
  private final Clock clock;
  private final long baseMicros;
  private final long baseNanos;
  private long last;

  /** Starts now, or after the newest time that was given out. */
  MessageClock(Clock clock, long newestMicros) {
    this.clock = clock;
    baseMicros = Math.max(clock.wallMicros(), newestMicros + 1);
    baseNanos = clock.nanoTime();
    last = baseMicros - 1;
  }

  /** A timestamp that is greater than all earlier timestamps. */
  long stamp(long nanoTime) {
    last = Math.max(last + 1, baseMicros + (nanoTime - baseNanos) / 1_000);
    return last;
  }

  /** The current time; no later timestamp is below it. Any thread may call this. */
  long now() {
    return baseMicros + (clock.nanoTime() - baseNanos) / 1_000;
  }

  /** The monotonic instant at which this clock reaches a timestamp. */
  long nanosAt(long micros) {
    return baseNanos + (micros - baseMicros) * 1_000;
  }
}
