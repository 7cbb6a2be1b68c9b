package dev.queencell.client;

import dev.queencell.client.internal.http.Failures.Refusal;
import java.io.Serial;
import java.util.List;

/** Thrown when the server responds with an HTTP status that is not a success. */
public final class QueenStatusException extends QueenException {
  /** The {@link #reason()} of a 403 for a key that lacks the route's scope. */
  public static final String MISSING_SCOPE = "missing_scope";

  @Serial private static final long serialVersionUID = 2;

  private final Refusal refusal;

  QueenStatusException(String message, Refusal refusal) {
    super(message, null);
    this.refusal = refusal;
  }

  public int status() {
    return refusal.status();
  }

  /** The body's {@code code}; empty when it has none. */
  public String code() {
    return refusal.code();
  }

  /** Distinguishes refusals that share a code, as {@link #MISSING_SCOPE} does; empty for most. */
  public String reason() {
    return refusal.reason();
  }

  /** Value of {@code Retry-After} in seconds; -1 when the response has none. */
  public int retryAfterSeconds() {
    return refusal.retryAfterSeconds();
  }

  /** The options of a queue that the key may not change; empty for any other refusal. */
  public List<String> differingOptions() {
    return List.copyOf(refusal.options());
  }

  @Override
  public String kind() {
    return status() + (code().isEmpty() ? "" : "." + code());
  }

  @Override
  public boolean outcomeUnknown() {
    return status() >= 500;
  }
}
