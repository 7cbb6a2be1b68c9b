package dev.queencell.client;

import java.io.Serial;
import org.jspecify.annotations.Nullable;

/** Thrown by a handler to make its message a dead letter at once, without a retry. */
public final class PermanentFailureException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  public PermanentFailureException(@Nullable String reason) {
    super(reason);
  }

  public PermanentFailureException(@Nullable String reason, @Nullable Throwable cause) {
    super(reason, cause);
  }

  /** Marks another exception as permanent. Logs and the dead letter name that exception. */
  public PermanentFailureException(Throwable cause) {
    super(null, cause);
  }
}
