package dev.queencell.broker.store;

import java.util.List;
import java.util.UUID;

/** The rows of the schema as values, for loading and for writing. */
public final class Rows {
  /** What a row and its index entries take beside their texts. */
  private static final long ROW_BYTES = 256;

  private Rows() {}

  /**
   * A queue.
   *
   * @param optionsJson the options as the schema keeps them
   * @param slotMax the highest slot that segments of it may be in, see {@link Ring}
   * @param hashSlotMax the same for its transaction keys
   * @param awaited consumers wait for the queue, which no push has created yet
   */
  public record QueueRow(
      long id,
      UUID tenant,
      String name,
      String namespace,
      String task,
      String optionsJson,
      long createdAtMicros,
      short slotMax,
      short hashSlotMax,
      boolean awaited) {}

  /** A tenant's limits as JSON. */
  public record LimitsRow(UUID tenant, String json) {}

  /** What memory knew of a queue beyond its other rows; only the writer reads the bytes. */
  public record SavedQueueRow(long queueId, byte[] state) {}

  /** A new partition. */
  public record PartitionRow(long id, long queueId, String name, long createdAtMicros) {}

  /**
   * A partition that leaves memory, in an epoch of its queue; see {@link PagedRows.Row}.
   *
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
   * The deferred messages of all groups in one partition.
   *
   * @param bytes as they count towards the storage quota
   * @param outliving the distinct messages among them whose segments are gone
   */
  public record DeferredTotals(int rows, long bytes, int outliving) {
    public static final DeferredTotals NONE = new DeferredTotals(0, 0, 0);
  }

  /** What a queue knows of its paged-out partitions; only the writer reads state and times. */
  public record PagingRow(long queueId, byte[] state, long[] times) {}

  /** The highest ids in use; the owner counts on from here. */
  public record HighestIds(long queueId, long partitionId, long groupId) {}

  /**
   * Broker time was {@code baseMicros} when the monotonic clock of a boot read {@code baseNanos}.
   */
  public record ClockRow(String bootId, long baseMicros, long baseNanos, Timeline timeline) {
    /** The row of a database that no broker has written to. */
    public static final ClockRow NONE = new ClockRow("", 0, 0, Timeline.STEADY);
  }

  /**
   * What a partition holds, as of {@code nextOffset}.
   *
   * @param bytes of its segments as they are stored
   * @param oldestAtMicros time of the first of them; meaningless when it is empty
   * @param newestAtMicros time of the last message ever; 0 when there was none
   * @param sweepDue rows below {@code firstOffset} may still be there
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
   * A consumer group on a queue.
   *
   * @param registered it has a subscription (a queue-wide pop was made)
   * @param mode {@code new}, {@code all} or {@code timestamp}
   * @param subscribedFromMicros its messages are those since then; 0 for all, or without a
   *     subscription
   * @param conflation it takes only the newest message of each partition
   * @param seeded its cursors have been placed
   */
  public record GroupRow(
      long id,
      long queueId,
      String name,
      boolean registered,
      String mode,
      long subscribedFromMicros,
      boolean conflation,
      boolean seeded,
      long createdAtMicros) {}

  /**
   * A cursor with its lease.
   *
   * @param revision numbers the writes of this row, from 1; after the highest comes 2
   * @param leaseEnd last leased offset, meaningless without a lease; with a lease for each message,
   *     the highest offset handed out
   * @param leaseUntilMicros when the lease ends, in broker time; 0 for none
   * @param attemptBase the first offset of the last delivery; with a lease for each message, the
   *     first offset that was deferred before any pop had reached it; -1 for none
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
    /** The revision of a row's next write. The number wraps to 2, since 1 means an insert. */
    public static int revisionAfter(int revision) {
      return revision == Integer.MAX_VALUE ? 2 : revision + 1;
    }
  }

  /** The primary key of an open message. */
  public record OpenKey(long partitionId, long groupId, long offset) {}

  /**
   * An open message. Times are those of the message clock.
   *
   * @param keyHigh with {@code keyLow} the key of its transaction id
   * @param createdAtMicros the time of its segment
   * @param leaseHigh with {@code leaseLow} its last lease; both 0 for none
   * @param dueAtMicros the end of its lease if it is {@code leased}, else of its wait
   * @param copyBytes the size of a straggler's copy, which only a {@link CopyRow} writes; or 0
   * @param deferred the message waits in its row alone, and a term does not load it
   * @param unanswered leases in a row that have expired
   * @param leaseSize the messages of its last lease; 0 for unknown, -1 after a new deadline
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
      boolean alone) {}

  /**
   * What a span's cursor keeps after failed or expired deliveries.
   *
   * @param unanswered leases in a row that have expired
   * @param singlyUpTo up to this offset each lease covers one message; -1 for none
   * @param retryAtMicros the end of a {@code retryDelay}; 0 for none
   */
  public record RetryRow(
      long partitionId, long groupId, int unanswered, long singlyUpTo, long retryAtMicros) {}

  /** A straggler's copy of its frame. */
  public record CopyRow(long partitionId, long groupId, long offset, byte[] frame) {}

  /** A cursor's recent deliveries, under {@code partitionRate}. */
  public record RateRow(long partitionId, long groupId, byte[] log) {}

  /** A packed segment. */
  public record SegmentRow(
      long partitionId,
      long base,
      int count,
      short codec,
      short slot,
      long createdAtMicros,
      byte[] frames) {}

  /** The transaction keys of a segment. */
  public record HashRow(
      long partitionId, long base, short slot, long createdAtMicros, byte[] hashes) {}

  /**
   * What happened to a queue in a minute.
   *
   * @param minute since the epoch
   */
  public record MinuteRow(long queueId, int minute, QueueCounts counts) {}

  /** What the broker's process used in a minute. */
  public record CellMinuteRow(
      int minute,
      double cpuPercent,
      long residentBytes,
      long heapBytes,
      int sessions,
      long uptimeSeconds) {}

  /**
   * A client's note on a message.
   *
   * @param queueId 0 when the partition is of no known queue
   * @param transactionKey the 16 bytes that {@code transactionId} is found by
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
    /** What it counts towards its tenant's storage; {@code trace_bytes} in SQL. */
    public long storedBytes() {
      return ROW_BYTES * (1 + names.size())
          + transactionId.length
          + Slice.utf8(data).length()
          + Slice.utf8(eventType).length();
    }
  }

  /**
   * A dead letter: the message as it was, and why.
   *
   * @param createdAtMicros of the message
   * @param traceId of the message; null for none
   * @param producer of the message, UTF-8; null for nobody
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
    /** What it counts towards its tenant's storage; {@code dead_letter_bytes} in SQL. */
    public long storedBytes() {
      return ROW_BYTES
          + payload.length
          + transactionId.length
          + Slice.utf8(error).length()
          + (headers == null ? 0 : headers.length);
    }
  }
}
