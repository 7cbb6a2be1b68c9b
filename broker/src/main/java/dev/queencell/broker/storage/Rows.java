package dev.queencell.broker.storage;

import java.util.List;
import java.util.UUID;

/** Records that mirror the rows of the broker's database tables, for loading and for committing. */
public final class Rows {
  /** The size of a row and its index entries, without its strings. */
  private static final long ROW_BYTES = 256;

  private Rows() {}

  /**
   * A row of the table {@code queues}.
   *
   * @param optionsJson the queue's options in their stored form
   * @param slots the table slots that may hold its segments
   * @param hashSlots the same for its deduplication keys
   * @param awaited consumers wait for the queue, but no push has created it yet
   */
  public record QueueRow(
      long id,
      UUID tenant,
      String name,
      String namespace,
      String task,
      String optionsJson,
      long createdAtMicros,
      SlotRange slots,
      SlotRange hashSlots,
      boolean awaited) {}

  /** A tenant's plan limits, stored as JSON. */
  public record LimitsRow(UUID tenant, String json) {}

  /**
   * A queue's in-memory state that no other row holds, saved when its tenant is unloaded or the
   * broker stops. Only the writer interprets the bytes.
   */
  public record SavedQueueRow(long queueId, byte[] state) {}

  /** The immutable columns of a partition's row: its id, queue, name and creation time. */
  public record PartitionRow(long id, long queueId, String name, long createdAtMicros) {}

  /**
   * The columns that are written when a partition is paged out of the broker's memory; see {@link
   * PagedRows.Row}.
   *
   * @param epoch the queue's paging epoch at the page-out
   * @param isReady some group has a backlog here that is not known to be delayed
   */
  public record PagedRow(
      long partitionId,
      Contents contents,
      long epoch,
      long usedMicros,
      long dueMicros,
      long lastDueMicros,
      DeferredTotals deferred,
      boolean isReady) {}

  /**
   * Totals of a partition's deferred messages, which wait in the database for a later delivery,
   * over all consumer groups.
   *
   * @param bytes as they count towards the storage quota
   * @param outliving the distinct messages among them whose segments are deleted
   */
  public record DeferredTotals(int rows, long bytes, int outliving) {
    public static final DeferredTotals NONE = new DeferredTotals(0, 0, 0);
  }

  /**
   * A queue's stored bookkeeping for its paged-out partitions. Only the writer interprets {@code
   * state} and {@code times}.
   */
  public record PagingRow(long queueId, byte[] state, long[] times) {}

  /**
   * The highest queue, partition and group ids in use, after which the broker allocates new ones.
   */
  public record HighestIds(long queueId, long partitionId, long groupId) {}

  /**
   * The stored anchor of the broker's monotonic time: it was {@code baseMicros} when the machine's
   * monotonic clock read {@code baseNanos} during the boot {@code bootId}.
   */
  public record ClockRow(String bootId, long baseMicros, long baseNanos, Timeline timeline) {
    /** The row of a database that no broker has written to. */
    public static final ClockRow NONE = new ClockRow("", 0, 0, Timeline.STEADY);
  }

  /**
   * A partition's offset range and size, up to {@code nextOffset}.
   *
   * @param bytes the stored size of its segments
   * @param oldestAtMicros the time of its first segment; meaningless when it is empty
   * @param newestAtMicros the time of its last message ever; 0 when there was none
   * @param sweepDue rows below {@code firstOffset} may still have to be deleted
   */
  public record Contents(
      long firstOffset,
      long nextOffset,
      int segments,
      long bytes,
      long oldestAtMicros,
      long newestAtMicros,
      boolean sweepDue) {
    public static final Contents NONE = new Contents(0, 0, 0, 0, 0, 0, false);
  }

  /**
   * A consumer group's row for one queue.
   *
   * @param registered it has a subscription, because it has popped from the whole queue
   * @param mode where it starts: {@code new}, {@code all} or {@code timestamp}. It is {@code
   *     sought} from a seek that has created the group until its first pop
   * @param subscribedFromMicros it receives the messages since then; 0 for all, or without a
   *     subscription
   * @param conflation it receives only the newest message of each partition
   * @param choseJobs its own delivery mode is "jobs", and not "span"
   * @param seeded its cursors have been set to their start
   */
  public record GroupRow(
      long id,
      long queueId,
      String name,
      boolean registered,
      String mode,
      long subscribedFromMicros,
      boolean conflation,
      boolean choseJobs,
      boolean seeded,
      long createdAtMicros) {}

  /**
   * The row of a cursor: a consumer group's committed offset in one partition, and the rest of its
   * state. The columns are named for a {@link SpanState}; a {@link MessageState} uses the same
   * ones.
   *
   * @param revision counts the writes of this row, from 1; wraps around to 2
   * @param leaseEnd for both kinds, no higher offset is leased
   */
  public record CursorRow(
      long partitionId,
      long groupId,
      int revision,
      long committed,
      long leaseHigh,
      long leaseLow,
      long leaseEnd,
      long leaseUntilMicros,
      int attempts,
      long attemptBase,
      int retries) {
    public static CursorRow ofSpan(
        long partitionId, long groupId, int revision, long committed, SpanState state) {
      var leaseId = state.leaseId();
      return new CursorRow(
          partitionId,
          groupId,
          revision,
          committed,
          leaseId == null ? 0 : leaseId.getMostSignificantBits(),
          leaseId == null ? 0 : leaseId.getLeastSignificantBits(),
          state.leaseEnd(),
          state.leaseUntilMicros(),
          state.attempts(),
          state.attemptBase(),
          state.retries());
    }

    public SpanState spanState() {
      var leaseId = leaseUntilMicros == 0 ? null : new UUID(leaseHigh, leaseLow);
      return new SpanState(leaseId, leaseEnd, leaseUntilMicros, attempts, attemptBase, retries);
    }

    public static CursorRow ofMessages(
        long partitionId, long groupId, int revision, long committed, MessageState state) {
      return new CursorRow(
          partitionId,
          groupId,
          revision,
          committed,
          /* leaseHigh= */ state.turns().next(),
          /* leaseLow= */ state.turns().roundEnd(),
          /* leaseEnd= */ state.handedOut(),
          /* leaseUntilMicros= */ 0,
          /* attempts= */ state.turns().othersFirst() ? 1 : 0,
          /* attemptBase= */ state.firstDeferredAhead(),
          /* retries= */ state.turns().untilLoad());
    }

    public MessageState messageState() {
      return new MessageState(
          leaseEnd, attemptBase, new Turns(leaseHigh, leaseLow, retries, attempts == 1));
    }

    /** The revision of a row's next write. The number wraps to 2, since 1 means an insert. */
    public static int revisionAfter(int revision) {
      return revision == Integer.MAX_VALUE ? 2 : revision + 1;
    }
  }

  /**
   * The lease and retry counters of a cursor in a queue whose leases cover spans of messages.
   *
   * @param leaseId null without a lease
   * @param leaseEnd the last leased offset; meaningless without a lease
   * @param leaseUntilMicros when the lease expires, in broker time; 0 without a lease
   * @param attemptBase the first offset of the last delivery; -1 for none
   */
  public record SpanState(
      UUID leaseId,
      long leaseEnd,
      long leaseUntilMicros,
      int attempts,
      long attemptBase,
      int retries) {}

  /**
   * The position of a cursor in a queue with a lease for each message.
   *
   * @param handedOut the highest offset that was delivered or set aside
   * @param firstDeferredAhead the first offset that was deferred before any pop had reached it; -1
   *     for none
   */
  public record MessageState(long handedOut, long firstDeferredAhead, Turns turns) {}

  /**
   * Whose turn it is in a {@code shared} partition whose messages return after a lease.
   *
   * @param next the returned message from this offset on is served next
   * @param roundEnd from this offset on, messages wait for the next round; never below {@code next}
   * @param untilLoad so many returned messages are served before further deferred ones are loaded
   * @param othersFirst messages that have had no lease get the first half of the next pop
   */
  public record Turns(long next, long roundEnd, int untilLoad, boolean othersFirst) {
    public static final Turns START = new Turns(0, 0, 0, false);
    public static final Turns OTHERS_FIRST = new Turns(0, 0, 0, true);
  }

  /** The primary key of an open message, one that a group has been given but has not completed. */
  public record OpenKey(long partitionId, long groupId, long offset) {}

  /**
   * The delivery state of an open message: in a queue with a lease for each message, one that was
   * delivered or deferred, and is not yet completed. Times are in broker time.
   *
   * @param keyHigh with {@code keyLow} the key of its transaction id
   * @param createdAtMicros the time of its segment
   * @param leaseHigh with {@code leaseLow} its last lease id; both 0 for none
   * @param dueAtMicros the end of its lease if it is {@code leased}, else of its wait
   * @param copyBytes the size of the message's copy, which only a {@link CopyRow} writes; or 0
   * @param deferred the message waits only in its row, and is not loaded into memory
   * @param unanswered consecutive leases that have expired
   * @param leaseSize the messages of its last lease; 0 for unknown, -1 after a new deadline, -2
   *     after its call of a target was cut
   * @param alone a pop that takes the message takes no other
   */
  public record OpenRow(
      long partitionId,
      long groupId,
      long offset,
      long keyHigh,
      long keyLow,
      long createdAtMicros,
      long openedAtMicros,
      long leaseHigh,
      long leaseLow,
      boolean leased,
      long leasedAtMicros,
      long dueAtMicros,
      int deliveries,
      int failures,
      long firstDeliveredMicros,
      int copyBytes,
      boolean deferred,
      int unanswered,
      int leaseSize,
      boolean alone) {
    /** Whether a pop has taken the message, even if it was given back. */
    public boolean wasLeased() {
      return leasedAtMicros != 0;
    }

    /** Whether a consumer has had the message, even if it has only postponed it. */
    public boolean wasDelivered() {
      return deliveries > 0 || firstDeliveredMicros != 0;
    }
  }

  /**
   * The retry state of a cursor after failed or expired deliveries, in a queue whose leases cover
   * spans of consecutive messages.
   *
   * @param unanswered consecutive leases that have expired
   * @param singlyUpTo up to this offset each message gets a pop of its own; -1 for none
   * @param singlyAfterFailure a failed batch is the cause of that, and no expired lease
   * @param retryAtMicros the end of a {@code retryDelay}; 0 for none
   */
  public record RetryRow(
      long partitionId,
      long groupId,
      int unanswered,
      long singlyUpTo,
      boolean singlyAfterFailure,
      long retryAtMicros) {}

  /**
   * A copy of a message that a consumer group has long left uncompleted (a straggler), stored so
   * that retention can delete the segment around it.
   */
  public record CopyRow(long partitionId, long groupId, long offset, byte[] frame) {}

  /**
   * A consumer group's recent deliveries from one partition, stored to enforce the rate limit
   * {@code partitionRate} across restarts.
   */
  public record RateRow(long partitionId, long groupId, byte[] log) {}

  /**
   * The row of a segment: consecutive messages of one partition, encoded and possibly compressed.
   */
  public record SegmentRow(
      long partitionId,
      long base,
      int count,
      short codec,
      short slot,
      long createdAtMicros,
      byte[] frames) {}

  /** The row with the deduplication keys of one segment's messages. */
  public record HashRow(
      long partitionId, long base, short slot, long createdAtMicros, byte[] hashes) {}

  /**
   * A queue's statistics for one minute.
   *
   * @param minute since the epoch
   */
  public record MinuteRow(long queueId, int minute, QueueCounts counts) {}

  /** The broker process's CPU, memory and database sessions in one minute. */
  public record CellMinuteRow(
      int minute,
      double cpuPercent,
      long residentBytes,
      long heapBytes,
      int sessions,
      long uptimeSeconds) {}

  /**
   * A trace event that a client has recorded for a message.
   *
   * @param queueId 0 when the partition belongs to no known queue
   * @param transactionKey the 16-byte lookup key of {@code transactionId}
   * @param data JSON text
   */
  public record TraceRow(
      UUID id,
      UUID tenant,
      long queueId,
      UUID partitionId,
      UUID transactionKey,
      byte[] transactionId,
      String group,
      String eventType,
      String data,
      List<String> names,
      long createdAtMicros) {
    /** The bytes that count towards the tenant's storage; {@code trace_bytes} in SQL. */
    public long storedBytes() {
      return ROW_BYTES * (1 + names.size())
          + transactionId.length
          + Slice.utf8(data).length()
          + Slice.utf8(eventType).length();
    }
  }

  /**
   * The row of a dead letter: a copy of a message that a group failed to process, with the error.
   *
   * @param createdAtMicros of the message
   * @param traceId of the message; null for none
   * @param producer of the message, UTF-8; null for none
   * @param headers of the message, as they are stored; null for none
   */
  public record DeadLetterRow(
      UUID id,
      long queueId,
      long partitionId,
      String group,
      long offset,
      UUID messageId,
      byte[] transactionId,
      byte[] payload,
      String error,
      int retryCount,
      long createdAtMicros,
      UUID traceId,
      byte[] producer,
      byte[] headers) {
    /** The bytes that count towards the tenant's storage; {@code dead_letter_bytes} in SQL. */
    public long storedBytes() {
      return ROW_BYTES
          + payload.length
          + transactionId.length
          + Slice.utf8(error).length()
          + (headers == null ? 0 : headers.length);
    }
  }
}
