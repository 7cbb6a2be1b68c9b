package dev.queencell.broker.writer;

import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * The time of messages: microseconds since the epoch that never go back and never repeat. Starts at
 * the wall clock, or behind the newest time ever given out, and advances with the monotonic clock:
 * a jump of the wall clock changes nothing. Used by one thread.
 */
public final class MessageClock {
  private final long baseMicros;
  private final long baseNanos;
  private long last;

  public MessageClock(long wallMicros, long newestMicros, long nanoTime) {
    baseMicros = Math.max(wallMicros, newestMicros + 1);
    baseNanos = nanoTime;
    last = baseMicros - 1;
  }

  /** A clock that starts now, or behind the newest time that was given out. */
  public static MessageClock behind(long newestMicros) {
    long wallMicros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    return new MessageClock(wallMicros, newestMicros, System.nanoTime());
  }

  /** A time above every one before. */
  public long stamp(long nanoTime) {
    last = Math.max(last + 1, baseMicros + (nanoTime - baseNanos) / 1_000);
    return last;
  }

  /** The time now, which no later stamp is below; read from anywhere. */
  long now() {
    return baseMicros + (System.nanoTime() - baseNanos) / 1_000;
  }
}
