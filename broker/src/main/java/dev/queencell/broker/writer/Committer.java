package dev.queencell.broker.writer;

import dev.queencell.broker.journal.Commit;
import dev.queencell.broker.journal.Snapshot;
import dev.queencell.broker.store.Rows.Contents;
import dev.queencell.broker.writer.JournalStage.Closed;
import dev.queencell.broker.writer.JournalStage.Written;
import dev.queencell.broker.writer.inbox.Command;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * Finishes the writer's current group commit: collects its rows, adds a checkpoint of partitions'
 * and groups' offsets when one is due, sends the commit to PostgreSQL, and responds to its requests
 * once it is durable. Used by the writer thread.
 */
public final class Committer {
  /** The partitions, and the cursors, of a checkpoint in a commit that requests wait for. */
  private static final int CHECKPOINT_STEP_ROWS = 128;

  /** The same in a commit at a start or stop. */
  private static final int CHECKPOINT_ROWS_MAX = 10_000;

  private static final long CHECKPOINT_INTERVAL_NANOS = 5_000_000_000L;

  private static final long WAIT_NANOS_MAX = 3_600_000_000_000L;

  private final WriterParts parts;

  /** The checkpoints that the last term has left to write. A load reads a partition's row alone. */
  private final SequencedMap<Long, Contents> rolledForward = new LinkedHashMap<>();

  private long nextCheckpointNanos;

  volatile long cacheBytes;

  volatile long partitionCount;
  volatile long pagedOutCount;

  private boolean stopping;

  Committer(WriterParts parts) {
    this.parts = parts;
  }

  /** Reads what the last term has left behind its checkpoint. */
  void load(Snapshot snapshot) throws SQLException {
    snapshot.rolledForward(rolledForward::put);
    nextCheckpointNanos = parts.clock.nanoTime();
  }

  /** Whether what the last term has left behind its checkpoint is still to be written. */
  boolean rollsForward() {
    return !rolledForward.isEmpty() || parts.cursorWrites.isRestoring();
  }

  void writeRolledForward() throws SQLException {
    long now = parts.clock.nanoTime();
    parts.commit.stamp(parts.clock, now);
    for (int i = 0; i < CHECKPOINT_ROWS_MAX && !rolledForward.isEmpty(); i++) {
      var row = rolledForward.pollFirstEntry();
      parts.commit.rows().contents(row.getKey(), row.getValue());
    }
    parts.cursorWrites.restore(parts.commit.rows(), CHECKPOINT_ROWS_MAX);
    if (rolledForward.isEmpty()) {
      parts.commit.rows().checkpointMicros = parts.commit.nowMicros() + 1;
    }
    flush(now, false);
  }

  /** Returns once all that was decided is durable, and its commands have their responses. */
  public void flush() throws SQLException {
    flush(parts.clock.nanoTime(), false);
  }

  /**
   * Closes the open commit, and sends it once the commit before is durable.
   *
   * @param overlaps whether this may return while the commit is being written
   */
  void flush(long nanoTime, boolean overlaps) throws SQLException {
    parts.sealer.seal();
    boolean checkpoints = !rollsForward() && untilCheckpointNanos(nanoTime) == 0;
    // The log takes new pages, and an update of a cursor's row does not.
    boolean mayLog = !checkpoints && !stopping && parts.disk.marksPassed() == 0;
    long logStamp = mayLog ? parts.commit.nowMicros() : 0;
    parts.cursorWrites.close(parts.commit.rows(), logStamp, parts.retention::completed);
    if (checkpoints) {
      addCheckpoint(nanoTime);
    }
    parts.commit.closeContents();
    parts.directory.closePaging();
    parts.stage.await();
    var carried = List.copyOf(parts.commit.responses);
    parts.commit.responses.clear();
    var rows = parts.commit.rows();
    if (!rows.isEmpty()) {
      parts.clock.addRow(rows);
      parts.stage.send(new Closed(rows, carried, parts.commit.messagesAppended()), overlaps);
      if (!parts.stage.isOverlapping()) {
        parts.stage.await();
      }
      parts.commit.begin();
      // Later appends of this pass go to a new segment, which needs a later time.
      parts.commit.stamp(parts.clock, parts.clock.nanoTime());
    }
    try {
      followCommit(rows);
    } finally {
      if (!carried.isEmpty()) {
        parts.stage.whenDurable(
            () -> parts.responding.accept(() -> carried.forEach(Command::respond)));
      }
    }
  }

  /** Does the work between two commits; effects visible to other threads wait for durability. */
  private void followCommit(Commit rows) {
    cacheBytes = parts.cache.bytes();
    partitionCount = parts.directory.partitionCount();
    pagedOutCount = parts.directory.pagedOutCount();
    parts.shares.ledgerHolds(parts.accounting.use().used());
    parts.shares.timerNameBytes.set(parts.entries.timerDestinations.heapBytes());
    parts.dedup.budget.trim();
    parts.entries.closed(parts.stage::whenDurable);
    parts.reader.start(parts.stage::whenDurable);
    if (rows.leavesRows()) {
      parts.stage.whenDurable(() -> parts.queues.rowsLeft.set(true));
    }
    parts.inbox.expedite(parts.commit.behind, parts.clock.nanoTime());
    parts.commit.behind.clear();
  }

  void committed(Written written) {
    var closed = written.commit();
    long start = written.startNanos();
    long end = written.endNanos();
    parts.pace.committed(
        start, end, written.cpuNanos(), closed.responses().size(), closed.messages());
    parts.counters.committed(end - start, closed.messages());
    parts.counters.commands.committed(closed.responses());
  }

  private void addCheckpoint(long nanoTime) {
    if (parts.commit.checkpoint(stopping ? CHECKPOINT_ROWS_MAX : CHECKPOINT_STEP_ROWS)) {
      parts.commit.rows().checkpointMicros = parts.commit.nowMicros() + 1;
      nextCheckpointNanos = nanoTime + CHECKPOINT_INTERVAL_NANOS;
    }
  }

  long untilCheckpointNanos(long nanoTime) {
    if (parts.cursorWrites.isLogFull()) {
      return 0;
    }
    return parts.commit.isCheckpointDue()
        ? Math.clamp(nextCheckpointNanos - nanoTime, 0, WAIT_NANOS_MAX)
        : WAIT_NANOS_MAX;
  }

  /** Writes the term's last commit, with a checkpoint. */
  void flushLast(long nanoTime) throws SQLException {
    stopping = true;
    nextCheckpointNanos = nanoTime;
    flush(nanoTime, false);
  }
}
