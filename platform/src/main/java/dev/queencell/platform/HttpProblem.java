package dev.queencell.platform;

import java.io.Serial;
import java.util.Locale;
import java.util.function.BiConsumer;

/**
 * A refusal that a client is told about: the status, a text for people and, where the API defines
 * one, a code for programs. Rendered as {@code {"error": text, "code": code}} by {@link
 * HttpServer}.
 */
public final class HttpProblem extends RuntimeException {
  /** Tells whoever may repeat a request for its client, see {@link Done}. */
  public static final String DONE_HEADER = "x-queen-done";

  /** Names the limit of a plan that a request has reached. */
  public static final String LIMITED_HEADER = "x-queen-limited";

  /**
   * Published client libraries go on after an error only if its text holds this; after any other
   * one their consumers end for good.
   */
  private static final String GO_ON = "upstream timeout: ";

  private static final int RETRY_AFTER_SECONDS = 1;
  private static final int UNAUTHORIZED = 401;

  @Serial private static final long serialVersionUID = 1;

  private final int status;
  private final String code;
  private final int retryAfterSeconds;

  /** Tells refusals of one code apart; null for none. */
  private final String reason;

  /** Null when the refusal does not tell whether the request was done. */
  private final Done done;

  /** The value of {@value #LIMITED_HEADER}; null for none. */
  private final String limit;

  /** What had become of a request when it was refused for now, as {@value #DONE_HEADER} says it. */
  public enum Done {
    /** Nothing of it was done: it may be sent again as it is. */
    NO,
    /** Nobody can tell whether it was done. */
    UNKNOWN
  }

  /**
   * @param code machine code, or null for the one-key shape
   * @param retryAfterSeconds value of the {@code Retry-After} header; 0 sends none
   */
  public HttpProblem(int status, String text, String code, int retryAfterSeconds) {
    this(status, text, code, retryAfterSeconds, null, null, null);
  }

  private HttpProblem(
      int status,
      String text,
      String code,
      int retryAfterSeconds,
      Done done,
      String reason,
      String limit) {
    // A refusal is an answer, not a fault: no stack trace is worth its cost.
    super(text, null, false, false);
    this.status = status;
    this.code = code;
    this.retryAfterSeconds = retryAfterSeconds;
    this.done = done;
    this.reason = reason;
    this.limit = limit;
  }

  public HttpProblem(int status, String text, String code) {
    this(status, text, code, 0);
  }

  public static HttpProblem badRequest(String text) {
    return new HttpProblem(400, text, null);
  }

  /** A refusal for a reason that passes by itself: 503, in words on which clients go on. */
  public static HttpProblem unavailable(String why, String code, Done done) {
    return new HttpProblem(503, GO_ON + why, code, RETRY_AFTER_SECONDS, done, null, null);
  }

  /** The same refusal with a {@code reason}, for programs that need to know more than its code. */
  public HttpProblem because(String reason) {
    return new HttpProblem(status, getMessage(), code, retryAfterSeconds, done, reason, limit);
  }

  /** The same refusal with the name of the limit that caused it, so that a proxy can count it. */
  public HttpProblem limitedBy(String limit) {
    return new HttpProblem(status, getMessage(), code, retryAfterSeconds, done, reason, limit);
  }

  public boolean isLimited() {
    return limit != null;
  }

  public int status() {
    return status;
  }

  public String code() {
    return code;
  }

  public int retryAfterSeconds() {
    return retryAfterSeconds;
  }

  /** Gives every header field that belongs to the refusal, by name and value. */
  public void headers(BiConsumer<String, String> field) {
    if (status == UNAUTHORIZED) {
      field.accept("WWW-Authenticate", "Bearer");
    }
    if (retryAfterSeconds > 0) {
      field.accept("Retry-After", Integer.toString(retryAfterSeconds));
    }
    if (limit != null) {
      field.accept(LIMITED_HEADER, limit);
    }
    if (done != null) {
      field.accept(DONE_HEADER, done.name().toLowerCase(Locale.ROOT));
    }
  }

  /** The body that is sent: {@code {"error":…}} and any {@code "code"} and {@code "reason"}. */
  public byte[] body() {
    var node = Json.object().put("error", getMessage());
    if (code != null) {
      node.put("code", code);
    }
    if (reason != null) {
      node.put("reason", reason);
    }
    return Json.bytes(node);
  }
}
