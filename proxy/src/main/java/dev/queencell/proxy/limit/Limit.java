package dev.queencell.proxy.limit;

import java.util.concurrent.TimeUnit;

/** One bucket of tokens, wherever it is kept. Thread-safe. */
interface Limit {
  /**
   * Tokens per second and at most at once.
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

  /** A higher capacity brings no tokens, a lower one clamps what is there. */
  void change(Rate rate);

  Rate rate();

  /** Tokens that are there, as far as this process knows. */
  long remaining();

  /** Tokens that a pop may count on, without asking anybody. */
  default long offer() {
    return remaining();
  }

  /** True when a new bucket in this one's place would give no extra tokens. */
  boolean isAtRest();

  /** The {@code Retry-After} for a wait: whole seconds, rounded up, from 1 to 60. */
  static int retrySeconds(long waitNs) {
    return retrySeconds(waitNs, TimeUnit.SECONDS.toNanos(1));
  }

  /** The same of a deficit: what is missing over the rate. */
  static int retrySeconds(long missing, long perSecond) {
    return perSecond <= 0
        ? RETRY_SECONDS_MAX
        : Math.clamp(Math.ceilDiv(missing, perSecond), RETRY_SECONDS_MIN, RETRY_SECONDS_MAX);
  }
}
