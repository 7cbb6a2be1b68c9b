package dev.queencell.broker.engine;

import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.QueueOptions;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

/**
 * A snapshot of a consumer group on one queue. Counts are computed from offsets: their cost follows
 * the number of partitions that the group reads, never the number of messages.
 *
 * @param now the writer's time
 * @param subscription where the group starts reading; null for a group that only popped named
 *     partitions
 * @param waiting pops that are waiting for messages now
 * @param lastPopAt null for none or unknown, as is {@code lastAckAt}
 */
public record GroupState(
    String name,
    String queue,
    boolean conflation,
    QueueOptions options,
    Instant now,
    Subscription subscription,
    int waiting,
    Instant lastPopAt,
    Instant lastAckAt,
    PagedCursors pagedOut,
    List<Cursor> cursors) {

  /**
   * A consumer group's totals over the partitions that {@code cursors} does not list: those that
   * are only in the database (paged out), and those that a list of backlogs leaves out.
   *
   * @param omitted those of the {@code lagging} ones that are in memory
   */
  public record PagedCursors(
      long count, long lagging, long omitted, long lag, long open, long waiting, boolean consumed) {
    public static final PagedCursors NONE = new PagedCursors(0, 0, 0, 0, 0, 0, false);

    /**
     * These totals with further partitions in memory.
     *
     * @param unread those of them with messages, none of which were delivered
     */
    public PagedCursors plus(long partitions, long unread, long messages, boolean hasConsumed) {
      return new PagedCursors(
          count + partitions,
          lagging + unread,
          omitted + unread,
          lag + messages,
          open,
          waiting,
          consumed || hasConsumed);
    }
  }

  /** The same group at a later instant, with at most so many of its cursors. */
  public GroupState later(Instant then, int cursorsMax) {
    var some = cursors.stream().limit(cursorsMax).toList();
    return new GroupState(
        name,
        queue,
        conflation,
        options,
        then,
        subscription,
        waiting,
        lastPopAt,
        lastAckAt,
        pagedOut,
        some);
  }

  /**
   * The point from which a consumer group reads its queue.
   *
   * @param mode {@code new}, {@code all} or {@code timestamp}
   * @param from the group wants the messages since then
   */
  public record Subscription(String mode, Instant from, Instant createdAt) {}

  /**
   * The position of the group in one partition.
   *
   * @param lag messages that the group has yet to complete
   * @param nextOffset the offset of the oldest of those messages
   * @param dueAt when that message was, or is, due; null unless its segment is in memory
   * @param completed messages, counted from the partition's beginning
   * @param consumed messages have been delivered and completed
   * @param mostDelivered null where messages keep their order, or none was delivered twice
   */
  public record Cursor(
      String partition,
      PartitionId partitionId,
      long lag,
      long nextOffset,
      Instant dueAt,
      long completed,
      boolean consumed,
      Open open,
      Delivery delivery,
      Oldest oldest,
      Oldest mostDelivered) {}

  /**
   * A cursor's oldest delivered but uncompleted message, reported where the lag is measured by
   * another message that is due.
   */
  public record Oldest(long offset, Instant dueAt, Delivery delivery) {}

  /**
   * The counts of a cursor's open messages: delivered or set aside, and not completed. A queue that
   * leases offset ranges (spans) has leased messages, and no open ones.
   *
   * @param waiting for a retry, or for their own delay
   * @param nextOffset of the first message behind the open ones
   * @param nextDueAt when that message was, or is, due; null unless its segment is in memory
   */
  public record Open(int messages, long leased, int waiting, long nextOffset, Instant nextDueAt) {}

  /**
   * The delivery state of a cursor's next message: its lease, attempts and last error.
   *
   * @param leaseId null without a lease, as is {@code leaseExpiresAt}
   * @param leasedAt when the message was popped; null without a lease, and for a span
   * @param holder who popped; null without a lease, and after a crash
   * @param attempts deliveries of the message so far
   * @param failures that count towards {@code retryLimit}
   * @param retryAt the end of a {@code retryDelay}; null outside of one
   * @param postponedUntil the end of the postponement of a work queue's job that has not failed,
   *     until its next delivery; else null
   * @param gathering {@code windowBuffer} holds the message back
   * @param limited a limit of the partition, or the bound of open messages, holds messages back
   * @param failure null when no error is known
   */
  public record Delivery(
      UUID leaseId,
      Instant leasedAt,
      Instant leaseExpiresAt,
      Caller holder,
      int attempts,
      int failures,
      Instant retryAt,
      Instant postponedUntil,
      boolean gathering,
      boolean limited,
      Failure failure) {
    /** No message is leased or pending. */
    public static final Delivery NONE =
        new Delivery(null, null, null, null, 0, 0, null, null, false, false, null);
  }

  /** The error that a consumer last reported for a message. */
  public record Failure(long offset, String text, long atMicros) {}
}
