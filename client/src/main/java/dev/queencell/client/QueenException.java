package dev.queencell.client;

import java.io.Serial;
import java.lang.invoke.MethodHandles;

/**
 * The base class of a request's failures: the server responded with an error, or no response
 * arrived.
 */
public abstract sealed class QueenException extends RuntimeException
    permits QueenStatusException, QueenTransportException {
  @Serial private static final long serialVersionUID = 1;

  /** Keeps its stack trace: Java 25's launcher of source files hides an exception that has none. */
  QueenException(String message, Throwable cause) {
    super(message, cause, false, true);
  }

  /**
   * A short, stable label for metrics: {@code 429.rate_limited}, {@code 500}, {@code refused},
   * {@code reset}, {@code timeout}, …
   */
  public abstract String kind();

  /**
   * Whether the server may have executed the request all the same: no response arrived although the
   * request may have, or a gateway or the server failed while handling it.
   */
  public abstract boolean outcomeUnknown();

  static boolean isRateLimit(Throwable failure) {
    return failure instanceof QueenStatusException e && e.code().equals(Codes.RATE_LIMITED);
  }

  /**
   * Initialises every subclass, to work around JDK-8389310: a virtual thread that wakes by an
   * exception can run compiled code that the JVM has discarded. While only one is known, JDK 25.0.3
   * compiles its methods into a caller's catch block, and a virtual thread may still run that code
   * for the first exception of the other class.
   */
  static void initialiseSubclasses() {
    try {
      for (var subclass : QueenException.class.getPermittedSubclasses()) {
        MethodHandles.lookup().ensureInitialized(subclass);
      }
    } catch (IllegalAccessException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }
}
