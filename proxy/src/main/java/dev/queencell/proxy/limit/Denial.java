package dev.queencell.proxy.limit;

import java.io.Serial;
import java.util.Locale;

/**
 * Thrown when a request exceeds a limit of its tenant's plan. Each protocol, native or SQS,
 * translates it into its own error response.
 */
public final class Denial extends RuntimeException {
  /** The plan limit that a denied request has exceeded. */
  public enum Reason {
    REQUESTS,
    MESSAGES,
    BYTES,
    PARKED_POPS,
    QUEUES,
    PARTITIONS,
    RETENTION,
    /** A replay names only half of its destination. */
    REPLAY_DEST,
    STORAGE,
    /** A request carries more messages than the plan ever takes at once. */
    ITEMS,
    SIZE;

    private final String label = name().toLowerCase(Locale.ROOT);

    /** The name in logs and metrics. */
    public String label() {
      return label;
    }
  }

  @Serial private static final long serialVersionUID = 1;

  private final Reason reason;
  private final int retrySeconds;

  /**
   * @param retrySeconds after which a retry may succeed; 0 when waiting does not help
   */
  public Denial(Reason reason, String text, int retrySeconds) {
    // A denial is an expected outcome, so a stack trace is not worth its cost.
    super(text, null, false, false);
    this.reason = reason;
    this.retrySeconds = retrySeconds;
  }

  public Denial(Reason reason, String text) {
    this(reason, text, 0);
  }

  public Reason reason() {
    return reason;
  }

  public int retrySeconds() {
    return retrySeconds;
  }
}
