package dev.queencell.client;

import java.io.Serial;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Thrown by a handler to get its message again after a delay, without using up a retry. The message
 * returns with the same attempt number. A partition that keeps order waits too. A handler of
 * batches postpones its whole batch.
 *
 * <p>A message that was popped with auto-ack can't return, so there this is an ordinary failure.
 */
public final class PostponeException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;
  private static final Duration DELAY_MIN = Duration.ofSeconds(1);

  private final Duration delay;

  /** A delay of less than a second counts as a second. */
  public PostponeException(Duration delay) {
    this(delay, null);
  }

  public PostponeException(Duration delay, @Nullable String reason) {
    super(reason);
    this.delay = delay.compareTo(DELAY_MIN) < 0 ? DELAY_MIN : delay;
  }

  public Duration delay() {
    return delay;
  }
}
