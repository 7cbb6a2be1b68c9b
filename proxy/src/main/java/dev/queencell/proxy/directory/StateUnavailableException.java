package dev.queencell.proxy.directory;

import java.io.Serial;

/**
 * Thrown when the tenant-state service gives no usable response. A cache passes it on only if it
 * has no data to use instead.
 */
public final class StateUnavailableException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  public StateUnavailableException(String message, Throwable cause) {
    super(message, cause, false, false);
  }
}
