package dev.queencell.client;

import java.io.Serial;
import java.util.List;

/** Thrown when the server responds with an HTTP status that is not a success. */
public final class QueenStatusException extends QueenException {
  /** The {@link #reason()} of a 403 for a key that lacks the route's scope. */
  public static final String MISSING_SCOPE = "missing_scope";

  @Serial private static final long serialVersionUID = 1;

  private final int status;
  private final String code;
  private final String reason;
  private final int retryAfterSeconds;
  private final String[] differingOptions;

  QueenStatusException(
      String request,
      int status,
      String code,
      String reason,
      String error,
      int retryAfterSeconds,
      List<String> differingOptions) {
    super(
        "%s answered %d%s: %s"
            .formatted(request, status, code.isEmpty() ? "" : " (" + code + ")", error),
        null);
    this.status = status;
    this.code = code;
    this.reason = reason;
    this.retryAfterSeconds = retryAfterSeconds;
    this.differingOptions = differingOptions.toArray(String[]::new);
  }

  public int status() {
    return status;
  }

  /** The body's {@code code}; empty when it has none. */
  public String code() {
    return code;
  }

  /** Distinguishes refusals that share a code, as {@link #MISSING_SCOPE} does; empty for most. */
  public String reason() {
    return reason;
  }

  /** Value of {@code Retry-After} in seconds; -1 when the response has none. */
  public int retryAfterSeconds() {
    return retryAfterSeconds;
  }

  /** The options of a queue that the key may not change; empty for any other refusal. */
  public List<String> differingOptions() {
    return List.of(differingOptions);
  }

  @Override
  public String kind() {
    return code.isEmpty() ? Integer.toString(status) : status + "." + code;
  }

  @Override
  public boolean outcomeUnknown() {
    return status >= 500;
  }
}
