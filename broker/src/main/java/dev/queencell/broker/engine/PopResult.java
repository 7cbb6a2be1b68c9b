package dev.queencell.broker.engine;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.storage.DeliveryMode;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Segment;
import java.util.List;
import java.util.UUID;

/**
 * The messages that a pop returns, in one claim per partition. Empty {@code claims}: there was
 * nothing until the deadline.
 *
 * @param leaseId covers every claim; null for an auto-acknowledged pop or an empty response
 * @param policy whether the group takes only each partition's newest message, and whether a limit
 *     held messages back
 * @param width the most partitions to read, if the broker chose that number; else 0
 * @param bytes of the messages, each with {@link #MESSAGE_OVERHEAD_BYTES}: about the size of the
 *     response
 */
public record PopResult(UUID leaseId, List<Claim> claims, Policy policy, int width, long bytes) {
  /** Keys, ids and names of one message in a response, beside its frame. */
  public static final int MESSAGE_OVERHEAD_BYTES = 420;

  public static final PopResult EMPTY = new PopResult(null, List.of());

  /** No messages, since the tenant has as many open messages as it may. */
  public static final PopResult LIMITED =
      new PopResult(null, List.of(), new Policy(false, false, true, false), 0, 0);

  public PopResult(UUID leaseId, List<Claim> claims) {
    this(leaseId, claims, Policy.PLAIN, 0, 0);
  }

  /** The bytes that the response is charged in its tenant's memory budget. */
  public long sharedBytes() {
    return bytes > TenantShares.SMALL_BYTES ? bytes : 0;
  }

  /**
   * The result of a retried SQS receive, which returns the same messages again.
   *
   * @param result the messages of the first response; without claims when it can't be repeated
   * @param leaseIdFree no message is leased under the id, so a new pop may take the id
   */
  public record Repeated(PopResult result, boolean leaseIdFree) {}

  /**
   * Flags of a pop's response: whether its groups conflate, and whether a limit held messages back.
   *
   * @param conflation one of them takes only the newest message of a partition
   * @param conflict one of them has another policy than the pop asked for
   * @param limited the bound of open messages has kept messages from the pop
   * @param undeclaredSpan the pop asked for jobs, but an earlier one has made its group "span"
   */
  public record Policy(
      boolean conflation, boolean conflict, boolean limited, boolean undeclaredSpan) {
    public static final Policy PLAIN = new Policy(false, false, false, false);

    public Policy and(boolean conflates, QueueOptions options, PopRequest request) {
      boolean differs = conflates != request.subscriber().conflation();
      boolean surprises =
          request.subscriber().choosesJobs()
              && options.delivery() == SPAN
              && !(conflates || options.declaresDelivery() || options.needsSpans());
      return (!conflates || conflation) && (!differs || conflict) && (!surprises || undeclaredSpan)
          ? this
          : new Policy(
              conflation || conflates, conflict || differs, false, undeclaredSpan || surprises);
    }
  }

  /**
   * The messages that a pop has taken from one partition.
   *
   * @param allowsPrefetch whether a worker may hold such messages before it can start them
   */
  public record Claim(
      String queue,
      String partition,
      UUID partitionId,
      DeliveryMode delivery,
      boolean allowsPrefetch,
      List<Run> runs) {}

  /**
   * Consecutive messages of one stored segment: {@code count} frames after the first {@code skip}
   * of {@code frames}.
   *
   * @param createdAtMicros since the epoch, shared by the segment's messages
   * @param frames unpacked, to be read with {@code Frames.Reader}; shared, never to be changed
   * @param deliveries of each of the messages, with this one
   * @param firstDeliveredMicros when they were first delivered; 0 in a span
   * @param suspect whether they may have crashed a consumer
   * @param lastAttempt whether a failure gives them up
   */
  public record Run(
      long firstOffset,
      long createdAtMicros,
      byte[] frames,
      int skip,
      int count,
      int deliveries,
      long firstDeliveredMicros,
      boolean suspect,
      boolean lastAttempt) {
    public static Run of(Segment segment, int skip, int count) {
      long first = segment.base() + skip;
      return new Run(
          first, segment.createdAtMicros(), segment.frames(), skip, count, 1, 0, false, false);
    }

    public Run delivered(int times, long firstMicros, boolean isSuspect, boolean isLast) {
      return new Run(
          firstOffset, createdAtMicros, frames, skip, count, times, firstMicros, isSuspect, isLast);
    }

    /** The messages with the indices [from, to) of this run, as a first delivery. */
    public Run part(int from, int to) {
      return new Run(
          firstOffset + from, createdAtMicros, frames, skip + from, to - from, 1, 0, false, false);
    }
  }
}
