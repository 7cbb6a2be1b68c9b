package dev.queencell.proxy.limit;

import io.github.bucket4j.TimeMeter;
import java.util.concurrent.TimeUnit;

/**
 * A rate that slows its user down instead of refusing: every use is booked, and the user is told
 * how long to pause. Unlike a {@link TokenBucket} it keeps one instant only, the one by which all
 * booked units are paid (the generic cell rate algorithm).
 *
 * <p>Thread-safe.
 */
public final class Pace {
  private static final double NANOS_PER_SECOND = 1e9;

  private final TimeMeter clock;
  private final double nanosPerUnit;
  private final long burstNs;
  private long paidAtNs;

  /**
   * @param burst units that pass without a pause after a rest
   */
  public Pace(long perSecond, long burst, TimeMeter clock) {
    this.clock = clock;
    this.nanosPerUnit = NANOS_PER_SECOND / perSecond;
    this.burstNs = (long) (burst * nanosPerUnit);
    this.paidAtNs = clock.currentTimeNanos();
  }

  /** How long until the booked units are within the burst again; 0 while they are. */
  public synchronized long pauseMs() {
    long owedNs = paidAtNs - clock.currentTimeNanos() - burstNs;
    return TimeUnit.NANOSECONDS.toMillis(Math.max(0, owedNs));
  }

  /** Books units; a negative number gives units back. */
  public synchronized void book(long units) {
    long nowNs = clock.currentTimeNanos();
    paidAtNs = nowNs + Math.max(0, paidAtNs - nowNs) + (long) (units * nanosPerUnit);
  }

  /**
   * Books units and answers the pause for them. Once the pause has reached its bound nothing more
   * is booked, so that a flood is forgiven soon after its end.
   */
  public synchronized long take(long units, long pauseMsMax) {
    if (pauseMs() < pauseMsMax) {
      book(units);
    }
    return Math.min(pauseMs(), pauseMsMax);
  }
}
