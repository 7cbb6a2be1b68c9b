package dev.queencell.broker.http;

/**
 * The messages of queues or of a partition as answers show them.
 *
 * @param failed always null: nobody counts failures
 */
public record MessageCounts(
    long total, long pending, long processing, long completed, Long failed, long deadLetter) {
  public MessageCounts(long total, long pending, long processing, long deadLetter) {
    this(total, pending, processing, Math.max(0, total - pending), null, deadLetter);
  }
}
