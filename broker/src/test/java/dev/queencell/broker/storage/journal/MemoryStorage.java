package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.DeferredRows;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.OwnershipLostException;
import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.Rows.DeadLetterRow;
import dev.queencell.broker.storage.Rows.DeferredTotals;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.broker.storage.Rows.OpenKey;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.PagedRow;
import dev.queencell.broker.storage.Rows.PagingRow;
import dev.queencell.broker.storage.Rows.QueueRow;
import dev.queencell.broker.storage.Rows.SegmentRow;
import dev.queencell.broker.storage.SegmentReader.Source;
import dev.queencell.broker.storage.StoredKeys;
import dev.queencell.broker.storage.StoredSegments;
import dev.queencell.platform.Json;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;

/**
 * An in-memory replacement of {@link PostgresStorage} for simulations; {@link StorageContract}
 * tests both for the same behaviour. Used by one thread at a time.
 */
public final class MemoryStorage implements Storage {
  private static final String SESSION_TERMINATED = "57P01";

  private final MemoryTables tables = new MemoryTables();
  private final Map<Long, MemoryKeys.Index> indexes = new HashMap<>();
  private final LongSupplier wallMicros;
  private long currentEpoch;

  /**
   * @param wallMicros the database's wall clock
   */
  public MemoryStorage(LongSupplier wallMicros) {
    this.wallMicros = wallMicros;
  }

  /** Begins the next epoch, and ends the sessions of all before. */
  public long takeOver() {
    return ++currentEpoch;
  }

  @Override
  public Journal journal(long epoch) {
    return new Session(epoch);
  }

  @Override
  public Reader reader(long epoch) {
    return new Session(epoch);
  }

  /** A reader of the present term. */
  public Reader reader() {
    return new Session(currentEpoch);
  }

  @Override
  public Snapshot snapshot() {
    return new MemorySnapshot(tables.copy(), wallMicros.getAsLong());
  }

  /** A view that follows later commits, and so costs no copy. */
  public Snapshot view() {
    return new MemorySnapshot(tables, wallMicros.getAsLong());
  }

  /** The rows of tenants, without a session. */
  public StoredQueues queues() {
    return new MemoryQueues(tables);
  }

  /** The segments, without a session. */
  public StoredSegments segments() {
    return new MemorySegments(tables);
  }

  /** Changes the options of a tenant's queues behind the writer's back. */
  public void changeOptions(UUID tenant, UnaryOperator<String> change) {
    tables.queues.replaceAll((_, row) ->
        new QueueRow(
            row.id(),
            row.tenant(),
            row.name(),
            row.namespace(),
            row.task(),
            row.tenant().equals(tenant) ? change.apply(row.optionsJson()) : row.optionsJson(),
            row.createdAtMicros(),
            row.slots(),
            row.hashSlots(),
            row.awaited()));
  }

  /** Changes the rows of all groups behind the writer's back. */
  public void changeGroups(UnaryOperator<GroupRow> change) {
    tables.groups.replaceAll((_, row) -> change.apply(row));
  }

  /** Changes the paging states of all queues behind the writer's back. */
  public void changePaging(UnaryOperator<PagingRow> change) {
    tables.pagingStates.replaceAll((_, row) -> change.apply(row));
  }

  /**
   * Replaces a queue's paging state, and pages out some partitions in epoch 1 with the rows of a
   * release that had no laps.
   */
  public void plantPaging(PagingRow state, LongStream partitionIds) {
    tables.pagingStates.put(state.queueId(), state);
    tables.savedQueues.remove(state.queueId());
    partitionIds.forEach(id -> {
      var contents = tables.checkpoints.get(id);
      long used = contents.newestAtMicros();
      tables.pagedOut.put(
          id, new PagedRow(id, contents, 1, used, 0, 0, DeferredTotals.NONE, false));
    });
  }

  /** Replaces the saved state of an unloaded queue. */
  public void plantSavedQueue(long queueId, byte[] state) {
    tables.savedQueues.put(queueId, state);
  }

  /** All entries with their values, by key. */
  public List<Entry> entries() {
    return List.copyOf(tables.entries.values());
  }

  /** A partition's rows by first offset; retention removes from them. */
  public NavigableMap<Long, SegmentRow> segmentsOf(long partitionId) {
    return tables.segmentsOf(partitionId);
  }

  /** The rows of a partition's open messages, of all groups. */
  public List<OpenRow> openMessagesOf(long partitionId) {
    var from = new OpenKey(partitionId, 0, 0);
    return List.copyOf(
        tables.openMessages.subMap(from, new OpenKey(partitionId + 1, 0, 0)).values());
  }

  public List<DeadLetterRow> deadLetters() {
    return List.copyOf(tables.deadLetters.values());
  }

  private final class Session implements Journal, Reader {
    private final long epoch;
    private boolean closed;

    Session(long epoch) {
      if (epoch != currentEpoch) {
        throw new OwnershipLostException(epoch, currentEpoch);
      }
      this.epoch = epoch;
    }

    private void requireAlive() throws SQLException {
      if (closed || epoch != currentEpoch) {
        throw new SQLException("the session has ended", SESSION_TERMINATED);
      }
    }

    @Override
    public void write(Commit commit) throws SQLException {
      requireAlive();
      tables.write(commit);
    }

    @Override
    public long commitUnderWay() {
      return 0;
    }

    @Override
    public StoredSegments segments() throws SQLException {
      requireAlive();
      return new MemorySegments(tables);
    }

    @Override
    public StoredQueues queues() throws SQLException {
      requireAlive();
      return MemoryStorage.this.queues();
    }

    @Override
    public PagedRows paged() throws SQLException {
      requireAlive();
      return new MemoryPagedRows(tables);
    }

    @Override
    public StoredKeys keys(Source partition) throws SQLException {
      requireAlive();
      var index = indexes.computeIfAbsent(partition.partitionId(), _ -> new MemoryKeys.Index());
      return new MemoryKeys(tables, partition, index);
    }

    @Override
    public Set<Long> keyTails(List<StoredKeys.Tail> tails) throws SQLException {
      var tooShort = new HashSet<Long>();
      for (var tail : tails) {
        var keys = keys(tail.source());
        keys.each(tail.from(), Long.MAX_VALUE, tail.visitor());
        if (keys.firstSince(0, tail.from(), tail.sinceMicros()) < tail.from()) {
          tooShort.add(tail.source().partitionId());
        }
      }
      return tooShort;
    }

    @Override
    public DeferredRows deferred(long partitionId, long groupId) throws SQLException {
      requireAlive();
      return new MemoryDeferredRows(tables, partitionId, groupId);
    }

    @Override
    public List<TimerName> timerNames(UUID tenant, String queue, String afterKey, int rowsMax)
        throws SQLException {
      requireAlive();
      var found = new TreeMap<String, TimerName>();
      for (var entry : tables.entries.values()) {
        var key = entry.key();
        boolean isOwn = key.kind() == EntryKey.Kind.TIMER && key.tenant().equals(tenant);
        if (isOwn && queue == null) {
          found.put(key.space(), new TimerName(key.space(), key.space()));
        } else if (isOwn && key.space().equals(queue)) {
          var partition = Json.mapper().readTree(entry.attributes()).get("partition").asString();
          found.put(key.key(), new TimerName(key.key(), partition));
        }
      }
      return found.tailMap(afterKey, false).values().stream().limit(rowsMax).toList();
    }

    @Override
    public List<Entry> entries(List<EntryKey> keys, long bytesMax) throws SQLException {
      requireAlive();
      var found = new ArrayList<>(keys.stream().map(tables.entries::get).toList());
      found.removeIf(Objects::isNull);
      found.sort(Comparator.comparingInt(Entry::bytes));
      long bytes = 0;
      for (int i = 0; i < found.size(); i++) {
        if (found.get(i).key().kind() == EntryKey.Kind.KV && bytes < bytesMax) {
          bytes += found.get(i).bytes();
        } else {
          found.set(i, found.get(i).withoutValue());
        }
      }
      return found;
    }

    @Override
    public void close() {
      closed = true;
    }
  }
}
