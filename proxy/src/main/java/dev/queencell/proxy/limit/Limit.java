package dev.queencell.proxy.limit;

import java.util.concurrent.TimeUnit;

/**
 * A token bucket for one rate limit, either local to this process or shared between proxies.
 * Thread-safe.
 */
interface Limit {
  /**
   * A token bucket's refill rate and capacity (burst).
   *
   * @param perSecond 0 refuses everything
   */
  record Rate(long perSecond, long burst) {}

  /** The result of {@link #take} when the tokens were granted. */
  int GRANTED = 0;

  int RETRY_SECONDS_MIN = 1;
  int RETRY_SECONDS_MAX = 60;

  /**
   * Takes tokens, all or none.
   *
   * @return {@link #GRANTED}, or after how many seconds it is worth trying again
   */
  int take(long tokens);

  /** Takes tokens even if the bucket goes below zero. */
  void takeRegardless(long tokens);

  /** Returns tokens that were taken and not used. */
  void giveBack(long tokens);

  /** Changes the rate. A higher capacity adds no tokens, a lower one removes the excess. */
  void change(Rate rate);

  Rate rate();

  /** The available tokens, as last seen by this process. */
  long remaining();

  /** The tokens that a pop may count on, without a remote call. */
  default long offer() {
    return remaining();
  }

  /** True when a new bucket in this one's place would give no extra tokens. */
  boolean isAtRest();

  /** The {@code Retry-After} for a wait: whole seconds, rounded up, from 1 to 60. */
  static int retrySeconds(long waitNs) {
    return retrySeconds(waitNs, TimeUnit.SECONDS.toNanos(1));
  }

  /** The same for a deficit of tokens at a refill rate. */
  static int retrySeconds(long missing, long perSecond) {
    return perSecond <= 0
        ? RETRY_SECONDS_MAX
        : Math.clamp(Math.ceilDiv(missing, perSecond), RETRY_SECONDS_MIN, RETRY_SECONDS_MAX);
  }
}
