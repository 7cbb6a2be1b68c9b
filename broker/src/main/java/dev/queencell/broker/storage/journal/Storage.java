package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.DeferredRows;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.SegmentReader.Source;
import dev.queencell.broker.storage.StoredKeys;
import dev.queencell.broker.storage.StoredSegments;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * The database interface of the broker's writer thread, which makes all changes: a journal that
 * writes commits, a reader for data that is not in memory, and a snapshot to start from. A broker
 * uses {@link PostgresStorage}; simulation tests use an in-memory implementation, and one test
 * suite checks that both behave alike.
 */
public interface Storage {
  /** Opens the writer's journal, which fails once the epoch is over. */
  Journal journal(long epoch) throws SQLException;

  /** Opens a session for cold reads, which fails once the epoch is over. */
  Reader reader(long epoch) throws SQLException;

  /** Opens a consistent view of all that is durable now. */
  Snapshot snapshot() throws SQLException;

  /**
   * A database session for reading data that is not in the writer's memory. Each call sees what is
   * committed at that time. Not thread-safe.
   */
  interface Reader extends AutoCloseable {
    StoredSegments segments() throws SQLException;

    /** Reads the rows of unloaded tenants; the caller closes the result before any other read. */
    StoredQueues queues() throws SQLException;

    PagedRows paged() throws SQLException;

    /** The deduplication keys of one partition. */
    StoredKeys keys(Source partition) throws SQLException;

    /** Visits the keys of each tail in order. Returns the partitions whose tails are too short. */
    Set<Long> keyTails(List<StoredKeys.Tail> tails) throws SQLException;

    /** The deferred and offloaded messages of one cursor. */
    DeferredRows deferred(long partitionId, long groupId) throws SQLException;

    /**
     * Reads the entries that exist, in any order. Only key-value entries include their value: the
     * smallest first, until their total size reaches {@code bytesMax}.
     */
    List<Entry> entries(List<EntryKey> keys, long bytesMax) throws SQLException;

    /**
     * The partition of each timer of a queue, in key order; for a null queue, the queues that have
     * timers, in name order.
     */
    List<TimerName> timerNames(UUID tenant, String queue, String afterKey, int rowsMax)
        throws SQLException;

    @Override
    void close();
  }

  /**
   * The name of a queue or partition that a timer pushes to, with the key for paging through them.
   */
  record TimerName(String key, String name) {}
}
