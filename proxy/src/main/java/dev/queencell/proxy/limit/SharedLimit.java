package dev.queencell.proxy.limit;

import dev.queencell.proxy.directory.StateUnavailableException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * This proxy's view of one token bucket that several proxies share through the tenant-state
 * service. It holds a reserve of tokens granted in advance, and a debt of used tokens that it has
 * yet to report.
 *
 * <p>While that service is unavailable, a local bucket with this proxy's share of rate and burst is
 * used instead. Its tokens become debt, so that they count when the service is back.
 *
 * <p>Thread-safe; one caller fetches a new reserve while the others wait for it. Debiting
 * deliveries and reading the remaining tokens never block.
 */
final class SharedLimit implements Limit {
  /** A reserve is a small part of the burst: that is what may lie idle at another proxy. */
  private static final long RESERVES_PER_BURST = 8;

  /** A refusal is cached for so long, so that refused requests don't each call the tenant state. */
  private static final long REFUSAL_KEPT_NS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(1);

  private final SharedLimits shared;
  private final LongSupplier clock;
  private final String clusterId;
  private final String bucket;
  private final ReentrantLock lock = new ReentrantLock();
  private volatile Rate rate;
  private LocalLimit fallbackBucket;
  private long reserve;
  private long debt;

  /** Delivered messages that are not yet applied to reserve and debt. */
  private final AtomicLong delivered = new AtomicLong();

  /** The remaining tokens as last seen under the lock. */
  private volatile long remaining;

  private long lastTakenNs;
  private long refusedNeed;
  private long refusedUntilNs;
  private int refusedSeconds;

  SharedLimit(SharedLimits shared, LongSupplier clock, String clusterId, String bucket, Rate rate) {
    this.shared = shared;
    this.clock = clock;
    this.clusterId = clusterId;
    this.bucket = bucket;
    this.rate = rate;
    this.lastTakenNs = clock.getAsLong();
  }

  @Override
  public int take(long tokens) {
    if (tokens == 0) {
      return GRANTED;
    }
    lock.lock();
    try {
      takeDelivered();
      long now = clock.getAsLong();
      lastTakenNs = now;
      if (reserve >= tokens) {
        reserve -= tokens;
        return GRANTED;
      }
      if (shared.isUnavailable()) {
        return takeFromFallback(tokens);
      }
      if (refusedSeconds > 0 && tokens >= refusedNeed && now - refusedUntilNs < 0) {
        return refusedSeconds;
      }
      return request(tokens);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void takeRegardless(long tokens) {
    delivered.addAndGet(tokens);
    shared.inUse(this);
  }

  /** The tokens go to the reserve. Takes no lock, since the selector calls this. */
  @Override
  public void giveBack(long tokens) {
    takeRegardless(-tokens);
  }

  /**
   * Takes delivered messages off the reserve, and adds the rest to the debt. The caller holds the
   * lock.
   */
  private void takeDelivered() {
    long tokens = delivered.getAndSet(0);
    long fromReserve = Math.min(reserve, tokens);
    reserve -= fromReserve;
    debt += tokens - fromReserve;
  }

  /**
   * The tenant state reads the plan itself; only the share and the size of reserves change here.
   */
  @Override
  public void change(Rate wanted) {
    lock.lock();
    try {
      rate = wanted;
      refusedSeconds = 0;
      if (fallbackBucket != null) {
        fallbackBucket.change(shared.share(wanted));
      }
    } finally {
      lock.unlock();
    }
  }

  @Override
  public Rate rate() {
    return rate;
  }

  @Override
  public long remaining() {
    if (lock.tryLock()) {
      try {
        takeDelivered();
        remaining = Math.max(0, reserve - debt);
      } finally {
        lock.unlock();
      }
    }
    return remaining;
  }

  /** The reserve, or else a second's tokens: deliveries are reported once a second. */
  @Override
  public long offer() {
    if (!lock.tryLock()) {
      return remaining;
    }
    try {
      takeDelivered();
      return Math.max(reserve, Math.min(rate.perSecond(), rate.burst())) - debt;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public boolean isAtRest() {
    lock.lock();
    try {
      takeDelivered();
      return reserve == 0 && debt == 0;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Takes the debt and the idle reserve for a report to the tenant state; null when there is
   * neither.
   */
  SharedLimits.TokenRequest settlement(boolean everything) {
    lock.lock();
    try {
      takeDelivered();
      boolean idle = everything || clock.getAsLong() - lastTakenNs >= IDLE_NS;
      long giveBack = idle ? reserve : 0;
      if (giveBack == 0 && debt == 0) {
        return null;
      }
      var request = new SharedLimits.TokenRequest(clusterId, bucket, 0, 0, giveBack, debt);
      reserve -= giveBack;
      debt = 0;
      return request;
    } finally {
      lock.unlock();
    }
  }

  private int request(long tokens) {
    long need = tokens - reserve;
    long want = need + Math.max(1, rate.burst() / RESERVES_PER_BURST) - 1;
    var request = new SharedLimits.TokenRequest(clusterId, bucket, need, want, 0, debt);
    SharedLimits.Grant grant;
    try {
      grant = shared.request(List.of(request)).getFirst();
    } catch (StateUnavailableException e) {
      return takeFromFallback(tokens);
    }
    fallbackBucket = null;
    debt = 0;
    if (grant.granted() == SharedLimits.Grant.NO_LIMIT) {
      return GRANTED;
    }
    if (grant.granted() < need) {
      refusedNeed = need;
      long waitNs = TimeUnit.MILLISECONDS.toNanos(grant.retryAfterMs());
      refusedSeconds = Limit.retrySeconds(waitNs);
      refusedUntilNs = clock.getAsLong() + Math.min(waitNs, REFUSAL_KEPT_NS);
      return refusedSeconds;
    }
    refusedSeconds = 0;
    reserve += grant.granted() - tokens;
    if (reserve > 0) {
      shared.inUse(this);
    }
    return GRANTED;
  }

  private int takeFromFallback(long tokens) {
    shared.noteFallback();
    if (fallbackBucket == null) {
      fallbackBucket = new LocalLimit(shared.share(rate), clock);
    }
    int wait = fallbackBucket.take(tokens);
    if (wait == GRANTED) {
      debt += tokens;
      shared.inUse(this);
    }
    return wait;
  }
}
