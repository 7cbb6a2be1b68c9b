package dev.queencell.client;

/**
 * The policy for retrying requests that were refused with 429, and no others. The wait is the
 * response's {@code Retry-After} with ±20% jitter, or without that header 500 ms doubling to 30 s.
 *
 * @param attemptsMax the first attempt included; 1 never retries
 */
public record RetryOn429(int attemptsMax) {
  public static final RetryOn429 NEVER = new RetryOn429(1);

  public RetryOn429 {
    Arguments.requireAtLeast("attemptsMax", attemptsMax, 1);
  }
}
