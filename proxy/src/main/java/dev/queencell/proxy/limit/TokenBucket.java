package dev.queencell.proxy.limit;

import io.github.bucket4j.Bandwidth;
import io.github.bucket4j.Bucket;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.TimeMeter;
import io.github.bucket4j.TokensInheritanceStrategy;
import io.github.bucket4j.local.LocalBucket;
import java.time.Duration;

/**
 * One token bucket of this process: its capacity is the burst, it refills evenly at the rate and
 * starts full. A refusal takes nothing. What was delivered is taken regardless, below zero if need
 * be.
 *
 * <p>Thread-safe.
 */
final class TokenBucket implements Limit {
  /** Beyond a token per nanosecond the bucket's arithmetic ends; nobody reaches half of it. */
  private static final long PER_SECOND_MAX = 500_000_000;

  private final TimeMeter clock;

  /** Null where the rate or the burst is 0: nothing ever passes. */
  private volatile LocalBucket bucket;

  private volatile Rate rate;

  TokenBucket(Rate rate, TimeMeter clock) {
    this.clock = clock;
    change(rate);
  }

  @Override
  public int take(long tokens) {
    if (tokens == 0) {
      return GRANTED;
    }
    var current = bucket;
    if (current == null) {
      return RETRY_SECONDS_MAX;
    }
    // Two steps, so that the common case makes no garbage.
    if (current.tryConsume(tokens)) {
      return GRANTED;
    }
    if (tokens > rate.burst()) {
      // The library's wait for more than a burst is infinite; clients get the time of the deficit.
      return Limit.retrySeconds(tokens - current.getAvailableTokens(), rate.perSecond());
    }
    long waitNs = current.estimateAbilityToConsume(tokens).getNanosToWaitForRefill();
    return Limit.retrySeconds(waitNs);
  }

  @Override
  public void takeRegardless(long tokens) {
    var current = bucket;
    if (tokens > 0 && current != null) {
      current.consumeIgnoringRateLimits(tokens);
    }
  }

  /** The tokens that are there; negative while delivered messages are owed. */
  @Override
  public long remaining() {
    var current = bucket;
    return current == null ? 0 : current.getAvailableTokens();
  }

  @Override
  public boolean isAtRest() {
    var current = bucket;
    return current == null || current.getAvailableTokens() >= rate.burst();
  }

  @Override
  public Rate rate() {
    return rate;
  }

  @Override
  public void change(Rate wanted) {
    rate = wanted;
    if (wanted.perSecond() <= 0 || wanted.burst() <= 0) {
      bucket = null;
      return;
    }
    var bandwidth =
        Bandwidth.builder()
            .capacity(wanted.burst())
            .refillGreedy(Math.min(wanted.perSecond(), PER_SECOND_MAX), Duration.ofSeconds(1))
            .build();
    if (bucket == null) {
      bucket = Bucket.builder().addLimit(bandwidth).withCustomTimePrecision(clock).build();
    } else {
      var configuration = BucketConfiguration.builder().addLimit(bandwidth).build();
      bucket.replaceConfiguration(configuration, TokensInheritanceStrategy.AS_IS);
    }
  }
}
