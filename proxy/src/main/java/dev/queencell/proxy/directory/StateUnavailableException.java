package dev.queencell.proxy.directory;

import java.io.Serial;

/** Thrown when the tenant-state service is unavailable and no cached data can be used instead. */
public final class StateUnavailableException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  public StateUnavailableException(String message, Throwable cause) {
    super(message, cause, false, false);
  }
}
