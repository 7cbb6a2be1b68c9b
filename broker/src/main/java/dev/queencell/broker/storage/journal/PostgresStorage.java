package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.DeferredRows;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.FencedSession;
import dev.queencell.broker.storage.KeyReader;
import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentReader;
import dev.queencell.broker.storage.StoredKeys;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * The {@link Storage} through which the broker commits changes to PostgreSQL and reads them back.
 * The journal and the reader use fenced sessions, which are terminated when another broker takes
 * over the database.
 *
 * @param watch is notified of every commit
 */
public record PostgresStorage(Database database, CommitWatch watch) implements Storage {
  static final Statements SQL = Statements.beside(PostgresStorage.class);

  /** A read walks the primary key and stops, however few rows the planner expects of a backlog. */
  private static final String READER_SETTINGS =
      "SET enable_seqscan = off; SET enable_bitmapscan = off; SET jit = off";

  @Override
  public Journal journal(long epoch) throws SQLException {
    return PostgresJournal.open(database, epoch, watch);
  }

  @Override
  public Reader reader(long epoch) throws SQLException {
    var session = FencedSession.enter(database, "reader", epoch);
    return new SessionReader(
        Database.withSettings(session, READER_SETTINGS),
        new Tx(session, SQL),
        new Tx(session, SegmentReader.SQL),
        database.disk());
  }

  @Override
  public Snapshot snapshot() throws SQLException {
    return PostgresSnapshot.open(database);
  }

  /**
   * Reads stored data for the writer through one database session. {@code tx} runs this package's
   * statements, and {@code storeTx} those of the package {@code store}.
   */
  record SessionReader(Connection session, Tx tx, Tx storeTx, Disk disk, SegmentReader segments)
      implements Reader {
    SessionReader(Connection session, Tx tx, Tx storeTx, Disk disk) {
      this(session, tx, storeTx, disk, new SegmentReader(storeTx));
    }

    @Override
    public StoredQueues queues() throws SQLException {
      // The driver fetches results in batches only inside a transaction.
      session.setAutoCommit(false);
      return new PostgresQueues(session, tx, segments);
    }

    @Override
    public PagedRows paged() {
      return new PostgresPagedRows(tx);
    }

    @Override
    public StoredKeys keys(SegmentReader.Source partition) {
      return new KeyReader(storeTx, partition.partitionId(), partition.slots(), disk);
    }

    @Override
    public Set<Long> keyTails(List<StoredKeys.Tail> tails) throws SQLException {
      return KeyReader.tails(storeTx, tails);
    }

    @Override
    public DeferredRows deferred(long partitionId, long groupId) {
      return new CursorRows(tx, partitionId, groupId);
    }

    @Override
    public List<TimerName> timerNames(UUID tenant, String queue, String afterKey, int rowsMax)
        throws SQLException {
      Tx.Row<TimerName> partition =
          row ->
              new TimerName(
                  row.getString(1), Json.mapper().readValue(row.getString(2), String.class));
      return queue == null
          ? tx.list("entries/queues_of_timers", TimerName.class, tenant, afterKey, rowsMax)
          : tx.list("entries/partitions_of_timers", partition, tenant, queue, afterKey, rowsMax);
    }

    @Override
    public List<Entry> entries(List<EntryKey> keys, long bytesMax) throws SQLException {
      return tx.list(
          "entries/read",
          Entry::of,
          bytesMax,
          keys.stream().map(EntryKey::tenant).toList(),
          keys.stream().map(key -> key.kind().word()).toList(),
          keys.stream().map(EntryKey::space).toList(),
          keys.stream().map(EntryKey::key).toList());
    }

    @Override
    public void close() {
      Database.close(session);
    }
  }

  private record CursorRows(Tx tx, long partitionId, long groupId) implements DeferredRows {
    private static final Tx.Row<OpenRow> ROW = PostgresQueues::openMessage;

    @Override
    public List<OpenRow> byTime(DueKey after, long nowMicros, int dueRowsMax) throws SQLException {
      return tx.list(
          "deferred/by_time",
          ROW,
          partitionId,
          groupId,
          after.dueMicros(),
          after.offset(),
          nowMicros,
          dueRowsMax);
    }

    @Override
    public List<OpenRow> byOffsets(List<Long> offsets) throws SQLException {
      return tx.list("deferred/by_offsets", ROW, partitionId, groupId, offsets);
    }

    @Override
    public List<Segment> copies(List<Long> offsets) throws SQLException {
      return tx.list(
          "deferred/copies",
          row -> new Segment(row.getLong(1), 1, row.getLong(2), row.getBytes(3)),
          partitionId,
          groupId,
          offsets);
    }

    @Override
    public List<OpenRow> byKeys(List<Long> highs, List<Long> lows) throws SQLException {
      return tx.list("deferred/by_keys", ROW, partitionId, groupId, highs, lows);
    }

    @Override
    public List<OpenRow> byKeysIn(
        List<Long> highs, List<Long> lows, List<Long> firsts, List<Long> lasts)
        throws SQLException {
      return tx.list("deferred/by_keys_in", ROW, partitionId, groupId, highs, lows, firsts, lasts);
    }
  }
}
