package dev.queencell.broker.engine;

/**
 * The status with which a consumer acknowledges a message. If one call reports two statuses for a
 * message, the later constant wins.
 */
public enum AckStatus {
  COMPLETED,
  /** The consumer never began the message, so its delivery does not count. */
  GIVE_BACK,
  /** The consumer wants the message later; only {@code partitionRate} counts its delivery. */
  POSTPONE,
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

  /** Whether the consumer reports that its attempt has failed. */
  public boolean isFailure() {
    return this == RETRY || this == FAILED || this == DLQ;
  }

  /** Whether it counts towards {@code retryLimit}, in a queue that may count all deliveries. */
  public boolean usesRetry(boolean countsDeliveries) {
    return this == FAILED || (this == RETRY && countsDeliveries);
  }

  /** Whether the consumer has begun the message and not completed it. */
  public boolean isUnfinished() {
    return this == POSTPONE || isFailure();
  }

  /** This status beside {@code "giveBack": true}; a failure stays a failure. */
  public AckStatus givenBack() {
    return this == FAILED || this == DLQ ? this : GIVE_BACK;
  }

  /** This status beside {@code postponeMs}; a failure stays a failure. */
  public AckStatus postponed() {
    return this == FAILED || this == DLQ ? this : POSTPONE;
  }
}
