package dev.queencell.state.session;

import dev.queencell.platform.share.Throttle;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.UUID;

/**
 * Limits the failed sign-ins of each account without locking its owner out.
 *
 * <p>A network from which the account has signed in has a token bucket of its own, which strangers
 * can't drain. All other networks share one bucket. Half of a bucket is reserved for networks
 * without a failure, so that guesses from a few networks do not keep out an owner who travels.
 *
 * <p>Evicts the least recently used entries beyond a bound. Thread-safe.
 */
final class AccountThrottle {
  /**
   * A sign-in attempt on an account from a network; {@code familiar} means that the account has
   * signed in from there before.
   */
  record Attempt(UUID account, String network, boolean familiar) {
    private Object bucket() {
      return familiar ? this : account;
    }
  }

  private static final int BURST = 20;
  private static final int RESERVED = 10;
  static final Duration REFILL = Duration.ofMinutes(1);

  private static final int ENTRIES_MAX = 10_000;

  private final SequencedMap<Object, Throttle> buckets = new LinkedHashMap<>();
  private final SequencedSet<Attempt> failed = new LinkedHashSet<>();

  /**
   * Counts an attempt as failed until it is {@link #refund}ed; false if it must not be made now.
   */
  synchronized boolean admit(Attempt attempt, long nanoTime) {
    var bucket =
        buckets.computeIfAbsent(
            attempt.bucket(), _ -> new Throttle(1.0 / REFILL.toSeconds(), BURST, nanoTime));
    buckets.putLast(attempt.bucket(), bucket);
    if (bucket.available(nanoTime) < 1 + (failed.contains(attempt) ? RESERVED : 0)) {
      return false;
    }
    bucket.take(1, nanoTime);
    failed.addLast(attempt);
    if (buckets.size() > ENTRIES_MAX) {
      buckets.pollFirstEntry();
    }
    if (failed.size() > ENTRIES_MAX) {
      failed.removeFirst();
    }
    return true;
  }

  /** Refunds an admitted attempt that was not a wrong guess. */
  synchronized void refund(Attempt attempt, long nanoTime) {
    failed.remove(attempt);
    var bucket = buckets.get(attempt.bucket());
    if (bucket != null) {
      bucket.take(-1, nanoTime);
    }
  }
}
