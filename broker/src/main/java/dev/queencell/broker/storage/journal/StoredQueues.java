package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.PagingRow;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Rows.QueueRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.RetryRow;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Reads the rows that are needed to load a tenant into memory: its queues, consumer groups,
 * partitions, cursors (the groups' positions) and open messages (delivered or deferred, but not
 * completed). Those rows don't change while the tenant is unloaded, unless it is moved or deleted,
 * so the reads need no common snapshot. Cursors and open messages include those of deleted groups
 * until retention has removed them. Not thread-safe.
 */
public interface StoredQueues extends AutoCloseable {
  /**
   * A partition's stored state as of its last checkpoint.
   *
   * @param idleOffset the partition is idle if this is its next offset
   * @param lastDueMicros no message with a long delay falls due after this time
   */
  record StoredPartition(
      PartitionRow row, Contents contents, long idleOffset, long lastDueMicros) {}

  /** The number of a partition's dead letters, and their bytes towards the storage quota. */
  record DeadLetterSum(long queueId, long partitionId, long count, long bytes) {}

  /** Maps the id that a partition had before its tenant moved to this cell to its current id. */
  record FormerId(UUID tenant, UUID formerId, UUID partitionId) {}

  /**
   * Visits the queues of some tenants, oldest first, each with its saved state or null, and the
   * paging row of each queue that has paged-out partitions.
   */
  void queues(List<UUID> tenants, BiConsumer<QueueRow, byte[]> each, Consumer<PagingRow> paging)
      throws SQLException;

  void groups(long[] queueIds, Consumer<GroupRow> each) throws SQLException;

  /** Visits the partitions that are not paged out. */
  void partitions(long[] queueIds, Consumer<StoredPartition> each) throws SQLException;

  /**
   * Visits cursors.
   *
   * @param rates gets the rate-limit log of each cursor that has one
   * @param retries gets the retry state of each span that has had one
   */
  void cursors(
      long[] partitionIds,
      Consumer<CursorRow> each,
      Consumer<RateRow> rates,
      Consumer<RetryRow> retries)
      throws SQLException;

  void openMessages(long[] partitionIds, Consumer<OpenRow> each) throws SQLException;

  /** The paged-out partitions of a queue count together, as partition 0. */
  List<DeadLetterSum> deadLetterSums(long[] queueIds) throws SQLException;

  /** Visits the former ids that have not expired, in ascending order for each tenant. */
  void formerIds(List<UUID> tenants, Consumer<FormerId> each) throws SQLException;

  /** For each partition, when the message at its offset, or the next one left, was written. */
  Map<Long, Long> messageTimes(Map<Long, Long> offsets) throws SQLException;

  /** Ends the reads; the session stays open. */
  @Override
  void close() throws SQLException;
}
