package dev.queencell.client;

/** The outcome that a consumer reports when it acknowledges a message. */
public enum AckStatus {
  /** Done; everything before it in the batch counts as done too. */
  COMPLETED,
  /** Uses up one retry; the message becomes a dead letter when none is left. */
  FAILED,
  /** Redelivers the message without using up a retry. */
  RETRY,
  /** Makes the message a dead letter at once. */
  DEAD_LETTER
}
