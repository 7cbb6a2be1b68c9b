package dev.queencell.proxy.directory;

import java.io.Serial;

/**
 * Signals a miss in the proxy's cache of tenants, API keys and sessions to a caller that may not
 * block for a lookup at the tenant-state service.
 */
public final class CacheMissException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  /** One shared instance: it has no stack trace and no details. */
  @SuppressWarnings("StaticAssignmentOfThrowable")
  static final CacheMissException INSTANCE = new CacheMissException();

  private CacheMissException() {
    super("not remembered", null, false, false);
  }
}
