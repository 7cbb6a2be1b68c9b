package dev.queencell.proxy.limit;

import io.github.bucket4j.Bandwidth;
import io.github.bucket4j.Bucket;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.TimeMeter;
import io.github.bucket4j.TokensInheritanceStrategy;
import io.github.bucket4j.local.SynchronizationStrategy;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * A plan's rate limit in this process: a Bucket4j token bucket whose capacity is the burst. The
 * bucket starts full, refills evenly at the rate, and may go into debt.
 *
 * <p>Thread-safe.
 */
final class LocalLimit implements Limit {
  /** Bucket4j rejects a refill of more than one token per nanosecond. */
  private static final long PER_SECOND_MAX = 1_000_000_000;

  private record NanoClock(LongSupplier nanoTime) implements TimeMeter {
    @Override
    public long currentTimeNanos() {
      return nanoTime.getAsLong();
    }

    @Override
    public boolean isWallClockBased() {
      return false;
    }
  }

  private final LongSupplier clock;

  /** Null while the rate or the burst is 0: nothing passes. */
  private volatile Bucket bucket;

  private volatile Rate rate;

  LocalLimit(Rate rate, LongSupplier clock) {
    this.clock = clock;
    change(rate);
  }

  @Override
  public int take(long tokens) {
    var current = bucket;
    if (tokens == 0 || (current != null && current.tryConsume(tokens))) {
      return GRANTED;
    }
    if (current == null) {
      return RETRY_SECONDS_MAX;
    }
    // For more than the capacity Bucket4j reports an infinite wait, which is no use in Retry-After.
    return tokens > rate.burst()
        ? Limit.retrySeconds(tokens - current.getAvailableTokens(), rate.perSecond())
        : Limit.retrySeconds(current.estimateAbilityToConsume(tokens).getNanosToWaitForRefill());
  }

  @Override
  public void takeRegardless(long tokens) {
    var current = bucket;
    if (tokens > 0 && current != null) {
      current.consumeIgnoringRateLimits(tokens);
    }
  }

  /** Returns unused tokens to the bucket, up to the burst. */
  @Override
  public void giveBack(long tokens) {
    var current = bucket;
    if (tokens > 0 && current != null) {
      current.addTokens(tokens);
    }
  }

  /** How long the refill takes to pay the bucket's debt; 0 without debt. */
  long debtMs() {
    long debt = -remaining();
    return debt <= 0 ? 0 : debt * 1_000 / rate.perSecond();
  }

  /** The available tokens; negative in debt. */
  @Override
  public long remaining() {
    var current = bucket;
    return current == null ? 0 : current.getAvailableTokens();
  }

  @Override
  public boolean isAtRest() {
    return bucket == null || remaining() >= rate.burst();
  }

  @Override
  public Rate rate() {
    return rate;
  }

  @Override
  public synchronized void change(Rate wanted) {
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
      bucket =
          Bucket.builder()
              .addLimit(bandwidth)
              .withCustomTimePrecision(new NanoClock(clock))
              // The default, lock-free strategy allocates a copy of the state in every call.
              .withSynchronizationStrategy(SynchronizationStrategy.SYNCHRONIZED)
              .build();
    } else {
      var configuration = BucketConfiguration.builder().addLimit(bandwidth).build();
      bucket.replaceConfiguration(configuration, TokensInheritanceStrategy.AS_IS);
    }
  }
}
