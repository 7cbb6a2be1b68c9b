package dev.queencell.client;

/** The outcome that a consumer reports when it acknowledges a message. */
public enum AckStatus {
  /** Done; everything before it in the batch counts as done too. */
  COMPLETED("completed"),
  /** Uses up one retry; the message becomes a dead letter when none is left. */
  FAILED("failed"),
  /** Redelivers the message without using up a retry. */
  RETRY("retry"),
  /** Makes the message a dead letter at once. */
  DEAD_LETTER("dlq");

  private final String word;

  AckStatus(String word) {
    this.word = word;
  }

  String word() {
    return word;
  }
}
