package dev.queencell.client.internal.http;

import dev.queencell.client.QueenException;
import dev.queencell.client.QueenStatusException;
import dev.queencell.client.QueenTransportException;
import dev.queencell.client.SendException;
import dev.queencell.client.SendException.Reason;
import dev.queencell.client.internal.json.Codes;

/** Classifies failed requests. */
public final class Refusals {
  private Refusals() {}

  public static boolean isRateLimit(Throwable failure) {
    return failure instanceof QueenStatusException e && e.code().equals(Codes.RATE_LIMITED);
  }

  public static boolean isTemporary(QueenException failure) {
    return !(failure instanceof QueenStatusException e) || e.status() >= 500 || e.status() == 429;
  }

  /** What the response's {@code Retry-After} demands; 0 without one. */
  public static long retryAfterMs(QueenException failure) {
    return failure instanceof QueenStatusException e
        ? Math.max(0, e.retryAfterSeconds()) * 1000L
        : 0;
  }

  /** The reason of a failure that concerns a single message. */
  public static Reason reasonOf(Throwable failure) {
    return switch (failure) {
      case SendException e -> e.reason();
      case QueenStatusException e -> blamesMessage(e) ? Reason.INVALID : Reason.REFUSED;
      case QueenTransportException _ -> Reason.TIMED_OUT;
      default -> Reason.ABORTED;
    };
  }

  /** The proxy's {@code invalid_request} is about the HTTP request, such as a body cut short. */
  private static boolean blamesMessage(QueenStatusException e) {
    return (e.status() == 400 && !e.code().equals(Codes.INVALID_REQUEST))
        || (e.status() == 413 && !e.reason().equals(Codes.TOO_MANY_MESSAGES));
  }
}
