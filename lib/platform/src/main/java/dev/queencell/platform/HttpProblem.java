package dev.queencell.platform;

import java.io.Serial;
import java.util.Locale;
import java.util.function.BiConsumer;

/**
 * An exception that becomes an HTTP error response: a status, a message for people and, where the
 * API defines one, a code for programs. The HTTP server renders it as {@code {"error": text,
 * "code": code}}.
 */
public final class HttpProblem extends RuntimeException {
  /** The header from which a proxy or standby learns whether a retry is safe, see {@link Done}. */
  public static final String DONE_HEADER = "x-queen-done";

  /** Names the limit of a plan that a request has reached. */
  public static final String LIMITED_HEADER = "x-queen-limited";

  /**
   * Published client libraries keep consuming after an error only if its text contains this; any
   * other error stops their consumers for good.
   */
  private static final String GO_ON = "upstream timeout: ";

  private static final int RETRY_AFTER_SECONDS = 1;
  private static final int UNAUTHORIZED = 401;

  @Serial private static final long serialVersionUID = 1;

  private final int status;
  private final String code;
  private final int retryAfterSeconds;

  /** Distinguishes refusals with the same code; null for none. */
  private final String reason;

  /** Null when the refusal does not report whether the request was executed. */
  private final Done done;

  /** The value of {@value #LIMITED_HEADER}; null for none. */
  private final String limit;

  /** The path of the request's input that is at fault, such as {@code options.ttl}; or null. */
  private final String field;

  /**
   * Whether a request that failed with a temporary error was executed, which decides whether a
   * retry is safe. Sent in the header {@value #DONE_HEADER}.
   */
  public enum Done {
    /** Nothing was executed: the request may be retried as it is. */
    NO,
    /** The request may or may not have been executed. */
    UNKNOWN
  }

  /**
   * @param code machine code, or null for the one-key shape
   * @param retryAfterSeconds value of the {@code Retry-After} header; 0 sends none
   */
  public HttpProblem(int status, String text, String code, int retryAfterSeconds) {
    this(status, text, code, retryAfterSeconds, null, null, null, null);
  }

  private HttpProblem(
      int status,
      String text,
      String code,
      int retryAfterSeconds,
      Done done,
      String reason,
      String limit,
      String field) {
    // A refusal is an expected outcome, so a stack trace is not worth its cost.
    super(text, null, false, false);
    this.status = status;
    this.code = code;
    this.retryAfterSeconds = retryAfterSeconds;
    this.done = done;
    this.reason = reason;
    this.limit = limit;
    this.field = field;
  }

  public HttpProblem(int status, String text, String code) {
    this(status, text, code, 0);
  }

  public static HttpProblem badRequest(String text) {
    return new HttpProblem(400, text, null);
  }

  /** A temporary refusal: 503, with a text on which client libraries keep consuming. */
  public static HttpProblem unavailable(String why, String code, Done done) {
    return new HttpProblem(503, GO_ON + why, code, RETRY_AFTER_SECONDS, done, null, null, null);
  }

  /** The same refusal with a {@code reason}, for programs that need to know more than its code. */
  public HttpProblem because(String reason) {
    return new HttpProblem(
        status, getMessage(), code, retryAfterSeconds, done, reason, limit, field);
  }

  /** The same refusal with the name of the limit that caused it, so that a proxy can count it. */
  public HttpProblem limitedBy(String limit) {
    return new HttpProblem(
        status, getMessage(), code, retryAfterSeconds, done, reason, limit, field);
  }

  /** The same refusal with the input that is at fault, so that a form can mark its control. */
  public HttpProblem about(String field) {
    return new HttpProblem(
        status, getMessage(), code, retryAfterSeconds, done, reason, limit, field);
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

  public String field() {
    return field;
  }

  public int retryAfterSeconds() {
    return retryAfterSeconds;
  }

  /** Gives every header field that belongs to the refusal, by name and value. */
  public void headers(BiConsumer<String, String> header) {
    if (status == UNAUTHORIZED) {
      header.accept("WWW-Authenticate", "Bearer");
    }
    if (retryAfterSeconds > 0) {
      header.accept("Retry-After", Integer.toString(retryAfterSeconds));
    }
    if (limit != null) {
      header.accept(LIMITED_HEADER, limit);
    }
    if (done != null) {
      header.accept(DONE_HEADER, done.name().toLowerCase(Locale.ROOT));
    }
  }

  /** The body that is sent: {@code {"error":…}} and any code, reason and field. */
  public byte[] body() {
    var node = Json.object().put("error", getMessage());
    if (code != null) {
      node.put("code", code);
    }
    if (reason != null) {
      node.put("reason", reason);
    }
    if (field != null) {
      node.put("field", field);
    }
    return Json.bytes(node);
  }
}
