package dev.queencell.proxy.directory;

import java.io.Serial;

/** Thrown when the tenant-state service is unavailable and no cached data can be used instead. */
public final class StateAwayException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  public StateAwayException(String message, Throwable cause) {
    super(message, cause, false, false);
  }
}
