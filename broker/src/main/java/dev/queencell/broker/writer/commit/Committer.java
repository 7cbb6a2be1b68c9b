package dev.queencell.broker.writer.commit;

import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.commit.JournalStage.Closed;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.queue.OpenCommit;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;

/**
 * Finishes the writer's current group commit: collects its rows, also those of the {@link
 * Checkpoints}, sends the commit to PostgreSQL, and responds to its requests once it is durable.
 * Used by the writer thread.
 */
public record Committer(
    WriterClock clock,
    OpenCommit commit,
    SegmentSealer sealer,
    Checkpoints checkpoints,
    JournalStage stage,
    BetweenCommits between,
    Consumer<Runnable> responding) {

  public void writeRolledForward() throws SQLException {
    long now = clock.nanoTime();
    commit.stamp(clock, now);
    checkpoints.addRolledForward();
    flush(now, false);
  }

  /** Returns once all that was decided is durable, and its commands have their responses. */
  public void flush() throws SQLException {
    flush(clock.nanoTime(), false);
  }

  /**
   * Closes the open commit, and sends it once the commit before is durable.
   *
   * @param overlaps whether this may return while the commit is being written
   */
  public void flush(long nanoTime, boolean overlaps) throws SQLException {
    sealer.seal();
    checkpoints.addOffsets(nanoTime);
    commit.closeContents();

    stage.await();
    var carried = List.copyOf(commit.responses);
    commit.responses.clear();
    var rows = commit.rows();
    if (!rows.isEmpty()) {
      clock.addRow(rows);
      stage.send(new Closed(rows, carried, commit.messagesAppended()), overlaps);
      if (!stage.isOverlapping()) {
        stage.await();
      }
      commit.begin();
      // Later appends of this pass go to a new segment, which needs a later time.
      commit.stamp(clock, clock.nanoTime());
    }
    try {
      between.run(rows);
    } finally {
      if (!carried.isEmpty()) {
        stage.whenDurable(() -> responding.accept(() -> carried.forEach(Command::respond)));
      }
    }
  }

  /** Writes the term's last commit, with a checkpoint. */
  public void flushLast(long nanoTime) throws SQLException {
    checkpoints.beginLast(nanoTime);
    flush(nanoTime, false);
  }
}
