package dev.queencell.api.targets;

import dev.queencell.platform.HttpProblem;
import java.util.Locale;

/**
 * The header {@code x-queen-target}, which marks a pop or an acknowledgement as the deliverer's,
 * and tells the broker how a call of the target has ended.
 *
 * @param revision of the {@link DueTarget} that is called. With another one, a pop gets nothing,
 *     and an outcome says nothing about the target
 * @param restSeconds what a busy target has asked for with {@code Retry-After}; else 0
 */
public record TargetCall(long revision, Outcome outcome, int restSeconds) {
  /** Takes an outcome that concerns no message, with a body of {@code queue} and {@code error}. */
  public static final String REPORT_PATH = "/internal/api/targets/report";

  /** How a call of a target has ended. */
  public enum Outcome {
    /** There was no call, for a reason that is not the target's. */
    NONE,
    /**
     * A stopping proxy has closed the call, and the handler may still run. The acknowledgement's
     * {@code retryDelay} is what is left of the time limit.
     */
    CUT,
    /** A status of 2xx. */
    COMPLETED,
    /** The handler has postponed its job with the header {@code queen-postpone}. */
    POSTPONED,
    /** The target has answered the challenge. */
    CONSENTED,
    /** The target has responded to the challenge without echoing it. */
    NO_CONSENT,
    /** Nothing was sent: the lookup, the address, the connection or TLS has failed. */
    UNSENT,
    /** 429, or 503 with {@code Retry-After}. */
    BUSY,
    /** 410. */
    GONE,
    /** A gateway's error, such as 502, or the connection has ended without a response. */
    GATEWAY,
    /** The message was sent, and no response came in time. */
    TIMEOUT,
    /** Any other status. */
    FAILED,
    /** No key of the broker decrypts the target's secrets. */
    UNREADABLE;

    /** Whether the endpoint has run its handler without an error. */
    public boolean isHandled() {
      return this == COMPLETED || this == POSTPONED;
    }

    /** The name in headers and responses. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public static TargetCall pop(long revision) {
    return new TargetCall(revision, Outcome.NONE, 0);
  }

  /**
   * Reads the header; null for null.
   *
   * @throws HttpProblem 400 when the header is malformed
   */
  public static TargetCall parse(String header) {
    if (header == null) {
      return null;
    }
    var words = header.split(" ", 3);
    try {
      return new TargetCall(
          Long.parseLong(words[0]),
          words.length > 1 ? Outcome.valueOf(words[1].toUpperCase(Locale.ROOT)) : Outcome.NONE,
          words.length > 2 ? Integer.parseUnsignedInt(words[2]) : 0);
    } catch (IllegalArgumentException e) {
      throw HttpProblem.badRequest("x-queen-target must be REVISION [OUTCOME [SECONDS]]");
    }
  }

  /** The header's value. */
  public String header() {
    return revision + " " + outcome.word() + " " + restSeconds;
  }
}
