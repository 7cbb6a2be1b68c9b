package dev.queencell.client;

import java.io.Serial;
import java.util.Locale;

/**
 * Thrown when a request gets no complete, valid response, as after a network error or a timeout.
 */
public final class QueenTransportException extends QueenException {
  @Serial private static final long serialVersionUID = 1;

  /** The ways in which a request can fail to get a valid response. */
  public enum Failure {
    /** Nothing listens there: the request was never sent. */
    REFUSED(false),
    /** The connection ended before the response did. */
    RESET(true),
    /** The connection could not be made in time: the request was never sent. */
    CONNECT_TIMEOUT(false),
    /** The response did not arrive in time. */
    TIMEOUT(true),
    /** All pooled connections stayed in use for the whole wait: the request was never sent. */
    POOL_EXHAUSTED(false),
    /** The calling thread was interrupted. */
    INTERRUPTED(true),
    /** The response does not have the documented format. */
    BAD_ANSWER(true);

    private final String kind = name().toLowerCase(Locale.ROOT);
    private final boolean outcomeUnknown;

    Failure(boolean outcomeUnknown) {
      this.outcomeUnknown = outcomeUnknown;
    }
  }

  private final Failure failure;

  /** Whether the request had a connection; without one nothing was sent. */
  private final boolean connected;

  QueenTransportException(String request, Failure failure, Throwable cause, boolean connected) {
    super(request + ": " + failure.kind + reason(cause), cause);
    this.failure = failure;
    this.connected = connected;
  }

  /** The cause's message, without the name of its class. */
  private static String reason(Throwable cause) {
    return cause == null || cause.getMessage() == null ? "" : " (" + cause.getMessage() + ")";
  }

  public Failure failure() {
    return failure;
  }

  @Override
  public String kind() {
    return failure.kind;
  }

  @Override
  public boolean outcomeUnknown() {
    return connected && failure.outcomeUnknown;
  }
}
