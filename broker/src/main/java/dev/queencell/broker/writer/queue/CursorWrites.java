package dev.queencell.broker.writer.queue;

import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.OpenKey;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.storage.journal.Snapshot;
import dev.queencell.broker.writer.tenant.Tenants;
import dev.queencell.platform.process.BudgetUse;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the changes of cursors. A commit that changes few cursors updates their rows. A commit
 * that changes many appends those that have a row to the cursor log, as one entry, and their rows
 * lag until the next checkpoint. A busy cursor then costs PostgreSQL one update every few seconds,
 * not one per commit. The same entry holds first leases of jobs, in any commit, and the checkpoint
 * writes rows for those that are still open.
 *
 * <p>The log is read only when a broker starts or takes over. A load, or a move to another cell,
 * reads the rows, so a tenant's rows are brought up to date before it is unloaded or moved. Wakeups
 * still change the cursors of a moving tenant, and those changes are never logged.
 */
public final class CursorWrites {
  /** A new term reads the whole log, and keeps up to about 200 bytes for each of its changes. */
  private static final int LOG_CURSORS_MAX = 100_000;

  private static final Logger LOG = LoggerFactory.getLogger(CursorWrites.class);

  private final Tenants tenants;
  private final LongAdder faults; // Counts the impossible positions that check() finds.
  private final int loggedMin; // A commit with at least this many changed cursors logs them.
  private final List<GroupCursor> dirty = new ArrayList<>(); // Changed in the open commit.

  /** The cursors whose last change, or some of whose leases, are in the log alone. */
  private final SequencedSet<GroupCursor> lagging = new LinkedHashSet<>();

  /** The last change of each cursor in the log that the last term has left. */
  private final SequencedMap<Key, CursorRow> inherited = new LinkedHashMap<>();

  private final Deque<OpenRow> inheritedLeases = new ArrayDeque<>();
  private boolean isRestoring;

  private long firstStamp; // The key (a commit's time) of the log's first row; 0 if empty.

  private int logged; // The changes of cursors and the leases that this term has in the log.

  private volatile int loggedAtClose; // A copy of that for other threads.

  private record Key(long partitionId, long groupId) {}

  public CursorWrites(Tenants tenants, int loggedMin, LongAdder faults) {
    this.faults = faults;
    this.tenants = tenants;
    this.loggedMin = loggedMin;
  }

  /** Reads the log that the last term has left, before the writer starts. */
  public void load(Snapshot snapshot) throws SQLException {
    firstStamp =
        snapshot.loggedCursors(
            row -> inherited.put(new Key(row.partitionId(), row.groupId()), row));
    inheritedLeases.addAll(snapshot.loggedLeases());
    isRestoring = firstStamp != 0;
  }

  /** Whether the last term's log has yet to be applied; nothing else may be decided before. */
  public boolean isRestoring() {
    return isRestoring;
  }

  /** Applies some of the last term's log, and empties the log with the last of it. */
  public void restore(Commit rows, int rowsMax) {
    for (int i = 0; i < rowsMax && !inherited.isEmpty(); i++) {
      rows.restoredCursors.add(inherited.pollFirstEntry().getValue());
    }
    for (int i = 0; i < rowsMax && !inheritedLeases.isEmpty(); i++) {
      var row = inheritedLeases.remove();
      // An earlier term, or an earlier attempt of this commit, may have inserted it.
      rows.open.closed.add(new OpenKey(row.partitionId(), row.groupId(), row.offset()));
      rows.open.opened.add(row);
    }
    if (inherited.isEmpty() && inheritedLeases.isEmpty()) {
      isRestoring = false;
      emptyLog(rows);
    }
  }

  void markDirty(GroupCursor cursor) {
    if (!cursor.dirty) {
      cursor.dirty = true;
      dirty.add(cursor);
    }
  }

  void replace(Commit rows, GroupCursor old, GroupCursor next) {
    if (old.revision > 0 || old.dirty) {
      next.revision = old.revision;
      next.stored().takeOverRow();
      markDirty(next);
    }
    if (old.dirty) {
      old.dirty = false; // It stays in the list, where the commit skips it.
      // Deletes the rows of the messages that it has just completed.
      old.addDetailRows(rows, /* mayLog= */ false);
    }
    lagging.remove(old);
  }

  /**
   * Adds the changed cursors to a commit that closes, and reports the partition of each. {@code
   * stamp} is a time that no other commit has, and the key of its log entry.
   */
  public void close(Commit rows, long stamp, boolean mayLog, Consumer<Partition> changed) {
    rows.cursorLogStamp = stamp;
    dirty.removeIf(cursor -> !cursor.dirty);
    boolean logsCursors = dirty.size() >= loggedMin;
    for (var cursor : dirty) {
      check(cursor);
      cursor.dirty = false;
      boolean logs = mayLog && !tenants.isMoving(cursor.tenant());
      boolean lags = logs && logsCursors && cursor.revision > 0;
      if (lags) {
        rows.logCursor(cursor.toRow());
        logged++;
      } else {
        writeOwnRow(rows, cursor);
      }
      cursor.addDetailRows(rows, logs);
      if (lags || cursor.hasLoggedLeases()) {
        lagging.add(cursor);
      } else {
        lagging.remove(cursor);
      }
      changed.accept(cursor.partition);
      if (!cursor.gone) {
        cursor.partition.queue.activity.recheckWork(cursor.partition);
      }
    }
    dirty.clear();
    logged += rows.leases.leaseCount();
    firstStamp = firstStamp == 0 && rows.appendsToLog() ? stamp : firstStamp;
    loggedAtClose = logged;
  }

  /** Logs a faulty position, and throws only in tests: ending the term would stop all tenants. */
  private void check(GroupCursor cursor) {
    var fault = cursor.takeFault();
    if (fault != null) {
      var text =
          "the cursor of group %d in partition %d, at offset %d, %s"
              .formatted(cursor.group.id, cursor.partition.id, cursor.committed(), fault);
      faults.increment();
      LOG.error("tenant {}: {}", cursor.tenant(), text);
      assert false : text;
    }
  }

  private static void writeRow(Commit rows, GroupCursor cursor) {
    writeOwnRow(rows, cursor);
    cursor.addDetailRows(rows, /* mayLog= */ false);
  }

  private static void writeOwnRow(Commit rows, GroupCursor cursor) {
    cursor.revision = CursorRow.revisionAfter(cursor.revision); // Supersedes its logged changes.
    rows.cursor(cursor.toRow());
  }

  /** The changes of cursors and the leases in the log; for any thread. */
  public BudgetUse logUse() {
    return new BudgetUse(loggedAtClose, LOG_CURSORS_MAX);
  }

  /** Whether the checkpoint must begin before its time. */
  public boolean isLogFull() {
    return logged >= LOG_CURSORS_MAX;
  }

  /** Whether the log has rows, which a checkpoint is to delete. */
  boolean isCheckpointDue() {
    return firstStamp != 0;
  }

  /**
   * Writes the rows of some lagging cursors, after a {@link #close} that has not logged. True when
   * none is left; the commit then empties the log.
   */
  boolean checkpoint(Commit rows, int cursorsMax) {
    int openedMax = rows.open.opened.size() + Math.max(cursorsMax, OpenCommit.OPEN_MESSAGES_MAX);
    for (int i = 0;
        i < cursorsMax && !lagging.isEmpty() && rows.open.opened.size() < openedMax;
        i++) {
      catchUp(rows, lagging.removeFirst());
    }
    if (lagging.isEmpty()) {
      emptyLog(rows);
    }
    return lagging.isEmpty();
  }

  /** Writes the rows of the lagging and the changed cursors of some queues now, each once. */
  void checkpoint(Commit rows, Predicate<Queue> ofQueue) {
    for (var cursor : dirty) {
      if (cursor.dirty && ofQueue.test(cursor.partition.queue)) {
        cursor.dirty = false;
        lagging.add(cursor);
      }
    }
    dirty.removeIf(cursor -> !cursor.dirty);
    for (var cursors = lagging.iterator(); cursors.hasNext(); ) {
      var cursor = cursors.next();
      if (ofQueue.test(cursor.partition.queue)) {
        cursors.remove();
        catchUp(rows, cursor);
      }
    }
  }

  /** Writes a lagging or missing row now. A subscriber at its partition's start needs no row. */
  void writeNow(Commit rows, GroupCursor cursor) {
    boolean isImplied =
        cursor.group.subscribes() && cursor.committed() == cursor.partition.firstOffset - 1;
    boolean hasRow = cursor.revision > 0;
    if (lagging.remove(cursor) || (!hasRow && !isImplied)) {
      writeRow(rows, cursor);
    }
  }

  /** Writes a lagging cursor's row, unless the cursor is deleted: its row may be gone already. */
  private void catchUp(Commit rows, GroupCursor cursor) {
    if (!cursor.gone) {
      writeRow(rows, cursor);
    }
  }

  private void emptyLog(Commit rows) {
    rows.cursorLogGoneFrom = firstStamp;
    firstStamp = 0;
    logged = 0;
    loggedAtClose = 0;
  }

  void drop(Queue queue) {
    lagging.removeIf(cursor -> cursor.partition.queue == queue);
  }
}
