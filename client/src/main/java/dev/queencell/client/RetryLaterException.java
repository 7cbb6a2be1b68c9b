package dev.queencell.client;

import java.io.Serial;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Thrown by a handler to fail its message, with a delay that replaces the queue's backoff. */
public final class RetryLaterException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  private final Duration delay;

  /** A negative delay, such as the time until a past instant, counts as none. */
  public RetryLaterException(Duration delay, @Nullable String reason) {
    super(reason);
    this.delay = delay.isNegative() ? Duration.ZERO : delay;
  }

  public Duration delay() {
    return delay;
  }
}
