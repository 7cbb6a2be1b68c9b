package dev.queencell.proxy.directory;

import com.github.benmanes.caffeine.cache.Ticker;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A circuit breaker for lookups at the tenant-state service. After a lookup has failed, only one
 * caller per retry interval probes the service, and all others that have cached data use it at
 * once. Otherwise a service that hangs would delay a request of every tenant, and one that comes
 * back would get all retries together.
 *
 * <p>Thread-safe.
 */
final class StateOutage {
  /** After so long without a lookup, it is unknown whether the service is still unavailable. */
  private static final long RECENT_NS = TimeUnit.SECONDS.toNanos(30);

  private final Ticker clock;
  private final long pauseNs;
  private final AtomicLong nextTryNs = new AtomicLong();
  private volatile boolean unavailable;

  /**
   * @param pauseMs the time between two probes while the service is unavailable
   */
  StateOutage(Ticker clock, long pauseMs) {
    this.clock = clock;
    this.pauseNs = TimeUnit.MILLISECONDS.toNanos(pauseMs);
  }

  /**
   * True when the caller is to use cached data. In an outage, one caller per interval gets false
   * and probes.
   */
  boolean leaveAlone() {
    if (!unavailable) {
      return false;
    }
    long turnNs = nextTryNs.get();
    long nowNs = clock.read();
    return nowNs - turnNs < 0 || !nextTryNs.compareAndSet(turnNs, nowNs + pauseNs);
  }

  /** True while no probe is due in an outage; unlike {@link #leaveAlone}, claims no probe. */
  boolean isLeftAlone() {
    return unavailable && clock.read() - nextTryNs.get() < 0;
  }

  /** Whether the last lookup has failed, and was recent. */
  boolean isRecent() {
    return unavailable && clock.read() - nextTryNs.get() < RECENT_NS;
  }

  /** Records a failed lookup. */
  void began() {
    nextTryNs.set(clock.read() + pauseNs);
    unavailable = true;
  }

  /** Records a successful lookup. */
  void ended() {
    unavailable = false;
  }
}
