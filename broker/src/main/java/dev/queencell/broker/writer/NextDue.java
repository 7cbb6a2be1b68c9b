package dev.queencell.broker.writer;

import dev.queencell.broker.store.Entry;
import java.util.concurrent.TimeUnit;

/**
 * The earliest instant at which an entry of one kind may be due. Pending timers and expiries cost
 * no other memory. The writer brings the instant forward; one other thread waits for it and reads
 * the due rows. Thread-safe.
 */
public final class NextDue {
  private final MessageClock clock;

  /** A new term knows nothing, so that it looks at once. */
  private long atMicros;

  NextDue(MessageClock clock) {
    this.clock = clock;
  }

  /** A durable entry is due at this instant. */
  public synchronized void notAfter(long micros) {
    if (micros < atMicros) {
      atMicros = micros;
      notifyAll();
    }
  }

  /**
   * Waits for the instant, at most so long. Whoever gets true reads the rows, and names the next
   * instant.
   *
   * @param lateMicros how long due entries may gather
   */
  public synchronized boolean take(long lateMicros, long waitMicrosMax)
      throws InterruptedException {
    long end = clock.now() + waitMicrosMax;
    for (long now = clock.now(); atMicros > now - lateMicros; now = clock.now()) {
      if (now >= end) {
        return false;
      }
      TimeUnit.MICROSECONDS.timedWait(this, Math.min(end - now, atMicros - now + lateMicros));
    }
    atMicros = Entry.NEVER;
    return true;
  }
}
