package dev.queencell.broker.journal;

import dev.queencell.broker.store.DeferredRows;
import dev.queencell.broker.store.Entry;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.store.PagedRows;
import dev.queencell.broker.store.SegmentReader.Source;
import dev.queencell.broker.store.StoredKeys;
import dev.queencell.broker.store.StoredSegments;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * All that a term's writer needs of its database: a journal to write, a reader for what is not in
 * memory, and a snapshot to start from. A broker uses {@link PostgresStorage}; the simulation uses
 * a twin in memory, and one test suite holds both to the same behaviour.
 */
public interface Storage {
  /** Opens the writer's journal, which fails once the epoch is over. */
  Journal journal(long epoch) throws SQLException;

  /** Opens a session for cold reads, which fails once the epoch is over. */
  Reader reader(long epoch) throws SQLException;

  /** Opens a consistent view of all that is durable now. */
  Snapshot snapshot() throws SQLException;

  /** A session that reads what is durable at the time of each call. Not thread-safe. */
  interface Reader extends AutoCloseable {
    StoredSegments segments() throws SQLException;

    /** The rows of absent tenants; the caller closes the result before any other read. */
    StoredQueues queues() throws SQLException;

    PagedRows paged() throws SQLException;

    /** The transaction keys of one partition. */
    StoredKeys keys(Source partition) throws SQLException;

    /**
     * Visits the keys of some tails, each in order. Returns the partitions whose tails are too
     * short.
     */
    Set<Long> keyTails(List<StoredKeys.Tail> tails) throws SQLException;

    /** The deferred and shelved messages of one cursor. */
    DeferredRows deferred(long partitionId, long groupId) throws SQLException;

    /**
     * Those of the entries that exist, in any order. Only entries of the key-value state carry
     * their value: the smallest first, up to the one that brings their bytes to the bound.
     */
    List<Entry> entries(List<EntryKey> keys, long bytesMax) throws SQLException;

    /**
     * The partition of each timer of a queue, by the timers' keys; for a null queue, the queues
     * that have timers, by name.
     */
    List<TimerName> timerNames(UUID tenant, String queue, String afterKey, int rowsMax)
        throws SQLException;

    @Override
    void close();
  }

  /** A queue or partition that a timer names, and the key after which the next page begins. */
  record TimerName(String key, String name) {}
}
