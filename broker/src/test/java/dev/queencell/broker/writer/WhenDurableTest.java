package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.storage.journal.Journal;
import dev.queencell.broker.writer.commit.JournalStage;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link JournalStage#whenDurable} after a write has ended on the journal thread, but before
 * the writer has processed its outcome. The test runs that thread's task itself.
 */
class WhenDurableTest {
  private final SimulatedHost host = new SimulatedHost(1, () -> {});
  private final List<String> events = new ArrayList<>();
  private final JournalStage.Closed commit = new JournalStage.Closed(new Commit(), List.of(), 0);

  /** A stage whose commit is left to the journal's thread, and fails there unless this is null. */
  private JournalStage sending(SQLException failure) {
    host.overlapsCommits = true;
    var journal =
        new Journal() {
          @Override
          public void write(Commit rows) throws SQLException {
            events.add("write");
            if (failure != null) {
              throw failure;
            }
          }

          @Override
          public long commitUnderWay() {
            return 0;
          }

          @Override
          public void close() {}
        };
    var stage =
        new JournalStage(journal, host, () -> events.add("wake"), _ -> events.add("durable"));
    stage.send(commit, true);
    return stage;
  }

  @Test
  void tasksRunOnceAndInOrderAfterTheWriterHasTakenTheOutcome() throws SQLException {
    try (var stage = sending(null)) {
      stage.whenDurable(() -> events.add("first"));
      host.commits.remove().run();
      stage.whenDurable(() -> events.add("second"));
      stage.awaitDurable();
      stage.whenDurable(() -> events.add("at once"));
      assertEquals(List.of("write", "wake", "durable", "first", "second", "at once"), events);

      events.clear();
      stage.send(commit, false);
      stage.awaitDurable();
      assertEquals(List.of("write", "durable"), events);
    }
  }

  @Test
  void noTaskRunsAfterAFailedCommit() {
    var failure = new SQLException("the session is lost", "08006");
    try (var stage = sending(failure)) {
      stage.whenDurable(() -> events.add("during the write"));
      host.commits.remove().run();
      assertTrue(stage.isWritten());
      stage.whenDurable(() -> events.add("after the write"));
      assertSame(failure, assertThrows(SQLException.class, stage::awaitDurable));
      stage.whenDurable(() -> events.add("after the failure"));
      assertThrows(SQLException.class, stage::awaitDurable);

      assertSame(commit, stage.pending());
      assertEquals(List.of("write", "wake"), events);
    }
  }
}
