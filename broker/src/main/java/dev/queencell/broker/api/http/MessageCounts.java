package dev.queencell.broker.api.http;

/**
 * Message counts by status, for queues or a partition, as they appear in responses.
 *
 * @param failed always null: failures are not counted
 */
public record MessageCounts(
    long total, long pending, long processing, long completed, Long failed, long deadLetter) {
  public MessageCounts(long total, long pending, long processing, long deadLetter) {
    this(total, pending, processing, Math.max(0, total - pending), null, deadLetter);
  }
}
