package dev.queencell.proxy.directory;

import com.github.benmanes.caffeine.cache.Ticker;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides whether the proxy's cached clusters (tenants' sets of queues) and API keys are still
 * valid. While the tenant-state service's change feed is followed, an entry is fresh however old it
 * is. When the feed is lost, entries age from its last response: they stay fresh for the time to
 * live, and then usable, though stale, for a grace period. A gap in the feed begins a new
 * generation, and entries of older generations are usable but stale.
 *
 * <p>Thread-safe. Any thread may {@link #revise}; only the feed's thread makes the other changes.
 */
final class Freshness {
  /**
   * The time at which a cache entry was read from the tenant-state service, and the cache's
   * generation at that time. Each gap in the change feed begins a new generation.
   */
  record Stamp(long generation, long readAtNs) {}

  /** Longer ago than any grace. */
  static final long NEVER_MS = TimeUnit.DAYS.toMillis(3650);

  private final Ticker clock;
  private final long ttlMs;
  private final long usableMs;
  private final AtomicLong revision = new AtomicLong();
  private volatile long generation;
  private volatile boolean following;
  private volatile boolean renewing;

  /** When the entries of this generation were last known to be true. */
  private volatile long confirmedNs;

  /** The same for the older generations. */
  private volatile long beforeGapNs;

  Freshness(Directory.Times times, Ticker clock) {
    this.clock = clock;
    this.ttlMs = times.ttlMs();
    this.usableMs = times.ttlMs() + times.graceMs();
    this.confirmedNs = stamp(NEVER_MS).readAtNs();
    this.beforeGapNs = confirmedNs;
  }

  /** The stamp of something that was read so long ago; take it before the lookup. */
  Stamp stamp(long ageMs) {
    return new Stamp(generation, clock.read() - TimeUnit.MILLISECONDS.toNanos(ageMs));
  }

  boolean isFresh(Stamp stamp) {
    return isCurrent(stamp) && (following || ageMs(stamp) < ttlMs);
  }

  boolean isUsable(Stamp stamp) {
    return isUsable(ageMs(stamp));
  }

  boolean isUsable(long ageMs) {
    return ageMs >= 0 && ageMs < usableMs;
  }

  /** True for an entry that was read after the last gap. */
  boolean isCurrent(Stamp stamp) {
    return stamp.generation() == generation;
  }

  /** Invalidates readers' cached copies: an entry has changed, or was read while stale. */
  void revise() {
    revision.incrementAndGet();
  }

  long revision() {
    return following ? revision.get() : Directory.NO_REVISION;
  }

  /** The feed has responded, and all its changes are applied. */
  void confirmed() {
    confirmedNs = clock.read();
    following = true;
  }

  /** An earlier process had all entries confirmed so long ago. */
  void restored(long ageMs) {
    confirmedNs = stamp(ageMs).readAtNs();
  }

  /** The feed can't be relied on for now. */
  void lost() {
    following = false;
  }

  /** Anything may have changed. */
  synchronized void gap() {
    if (!renewing) {
      beforeGapNs = confirmedNs;
    }
    renewing = true;
    generation++;
    revise();
  }

  /** No entry from before the gap is left. */
  void renewed() {
    renewing = false;
  }

  boolean isRenewing() {
    return renewing;
  }

  /** How long ago all entries were known to be true. */
  synchronized long ageOfAllMs() {
    return TimeUnit.NANOSECONDS.toMillis(clock.read() - (renewing ? beforeGapNs : confirmedNs));
  }

  private long ageMs(Stamp stamp) {
    long trueAtNs = isCurrent(stamp) ? confirmedNs : beforeGapNs;
    long nowNs = clock.read();
    return TimeUnit.NANOSECONDS.toMillis(Math.min(nowNs - trueAtNs, nowNs - stamp.readAtNs()));
  }
}
