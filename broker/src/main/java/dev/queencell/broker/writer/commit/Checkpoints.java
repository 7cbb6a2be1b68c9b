package dev.queencell.broker.writer.commit;

import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.journal.Snapshot;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.queue.CursorWrites;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Decides when the writer's commits bring lagging rows up to date (a <em>checkpoint</em>). Updates
 * are costly, so a push only inserts a segment and leaves its partition's row behind, and a busy
 * commit appends its changed cursors to the <em>cursor log</em>, as any commit does with the first
 * leases of jobs. Every few seconds a checkpoint updates those rows, over several commits. Its last
 * commit stores {@code checkpointMicros}: the partitions' rows include all segments older than
 * that.
 *
 * <p>After a crash, the next term <em>rolls the rows forward</em> from the newer segments and the
 * log. It does so before any command, because loading a tenant reads only the rows.
 */
public final class Checkpoints {
  /** How many partitions, and cursors, one commit updates while requests wait for it. */
  private static final int CHECKPOINT_STEP_ROWS = 128;

  /** The same in a commit at a start or stop. */
  private static final int CHECKPOINT_ROWS_MAX = 10_000;

  private static final long CHECKPOINT_INTERVAL_NANOS = 5_000_000_000L;

  private static final long WAIT_NANOS_MAX = 3_600_000_000_000L; // while no row lags

  private final WriterClock clock;
  private final OpenCommit commit;
  private final CursorWrites cursorWrites;
  private final Disk disk;
  private final RetentionSchedule retention;

  /** By partition id, the rolled-forward values that are still to be written to its row. */
  private final SequencedMap<Long, Contents> rolledForward = new LinkedHashMap<>();

  private long nextCheckpointNanos;
  private boolean stopping;

  public Checkpoints(
      WriterClock clock,
      OpenCommit commit,
      CursorWrites cursorWrites,
      Disk disk,
      RetentionSchedule retention) {
    this.clock = clock;
    this.commit = commit;
    this.cursorWrites = cursorWrites;
    this.disk = disk;
    this.retention = retention;
  }

  public void load(Snapshot snapshot) throws SQLException {
    snapshot.rolledForward(rolledForward::put);
    nextCheckpointNanos = clock.nanoTime();
  }

  /** Whether rows that the last term left lagging are still to be written. */
  public boolean rollsForward() {
    return !rolledForward.isEmpty() || cursorWrites.isRestoring();
  }

  void addRolledForward() {
    for (int i = 0; i < CHECKPOINT_ROWS_MAX && !rolledForward.isEmpty(); i++) {
      var row = rolledForward.pollFirstEntry();
      commit.rows().contents(row.getKey(), row.getValue());
    }
    cursorWrites.restore(commit.rows(), CHECKPOINT_ROWS_MAX);
    if (rolledForward.isEmpty()) {
      coverAllOlderSegments();
    }
  }

  /** Adds the changed cursors to the open commit, and a step of the checkpoint if one is due. */
  void addChangedCursors(long nanoTime) {
    boolean isDue = !rollsForward() && untilDueNanos(nanoTime) == 0;
    // No logging while a checkpoint empties the log, or on a nearly full disk, as the log grows.
    boolean mayLog = !isDue && !stopping && disk.marksPassed() == 0;
    // Retention learns of each changed cursor, since old segments may have waited for it.
    cursorWrites.close(commit.rows(), commit.nowMicros(), mayLog, retention::completed);
    if (isDue) {
      addCheckpoint(nanoTime);
    }
  }

  /** Adds a step. Unless it is the last, the checkpoint stays due for the next commit. */
  private void addCheckpoint(long nanoTime) {
    if (commit.checkpoint(stopping ? CHECKPOINT_ROWS_MAX : CHECKPOINT_STEP_ROWS)) {
      coverAllOlderSegments();
      nextCheckpointNanos = nanoTime + CHECKPOINT_INTERVAL_NANOS;
    }
  }

  private void coverAllOlderSegments() {
    commit.rows().checkpointMicros = commit.nowMicros() + 1;
  }

  public long untilDueNanos(long nanoTime) {
    if (cursorWrites.isLogFull()) {
      return 0;
    }
    return commit.hasLaggingRows()
        ? Math.clamp(nextCheckpointNanos - nanoTime, 0, WAIT_NANOS_MAX)
        : WAIT_NANOS_MAX;
  }

  void makeDueForStop(long nanoTime) {
    stopping = true;
    nextCheckpointNanos = nanoTime;
  }
}
