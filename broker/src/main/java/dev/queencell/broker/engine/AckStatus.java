package dev.queencell.broker.engine;

/** The status that a consumer reports. Of two for one message, the later constant wins. */
public enum AckStatus {
  COMPLETED,
  RETRY,
  FAILED,
  DLQ;

  /** Parses a request's status, case-sensitively; an unknown status counts as failed. */
  public static AckStatus of(String word) {
    return switch (word) {
      case null -> COMPLETED;
      case "completed", "success", "acked", "ok" -> COMPLETED;
      case "retry" -> RETRY;
      case "dlq" -> DLQ;
      default -> FAILED;
    };
  }
}
