package dev.queencell.broker.writer.commit;

import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.commit.JournalStage.Closed;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.queue.OpenCommit;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;

/**
 * Finishes the writer's open commit: collects its rows, sends it to PostgreSQL through the {@code
 * stage}, and responds once it is durable. {@code responding} runs the responses of a commit as one
 * task, so that they are sent together. Used by the writer thread.
 */
public record Committer(
    WriterClock clock,
    OpenCommit commit,
    SegmentSealer sealer,
    Checkpoints checkpoints,
    JournalStage stage,
    BetweenCommits between,
    Consumer<Runnable> responding) {

  /**
   * Commits the next batch of the rows that the last term left out of date, and that this one has
   * recomputed (rolled forward). All go before the first command, as a tenant's load reads them.
   */
  public void writeRolledForward() throws SQLException {
    long now = clock.nanoTime();
    commit.stamp(clock, now);
    checkpoints.addRolledForward();
    flush(now, /* overlaps= */ false);
  }

  /** Returns once all that was decided is durable, and its commands have their responses. */
  public void flush() throws SQLException {
    flush(clock.nanoTime(), /* overlaps= */ false);
  }

  /**
   * Closes the open commit, and sends it once the commit before is durable. If it {@code overlaps},
   * this may return while another thread writes it. One without rows is not sent, and stays open.
   */
  public void flush(long nanoTime, boolean overlaps) throws SQLException {
    sealer.sealNewMessages();
    checkpoints.addChangedCursors(nanoTime);
    commit.addPartitionAndQueueRows();

    stage.awaitDurable();
    var carried = List.copyOf(commit.responses);
    commit.responses.clear();
    var rows = commit.rows();
    if (!rows.isEmpty()) {
      clock.addRowIfChanged(rows);
      stage.send(new Closed(rows, carried, commit.messagesAppended()), overlaps);
      stage.writeUnlessOverlapping();
      commit.beginNext();
      // Messages that are appended next go to a new segment, which needs a later time.
      commit.stamp(clock, clock.nanoTime());
    }
    try {
      between.trimAndStartReads(rows);
    } finally { // The commit's outcome alone decides the responses.
      if (!carried.isEmpty()) {
        stage.whenDurable(() -> responding.accept(() -> carried.forEach(Command::respond)));
      }
    }
  }

  public void flushLast(long nanoTime) throws SQLException {
    checkpoints.makeDueForStop(nanoTime);
    flush(nanoTime, /* overlaps= */ false);
  }
}
