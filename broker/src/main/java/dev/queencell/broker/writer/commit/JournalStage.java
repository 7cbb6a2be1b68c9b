package dev.queencell.broker.writer.commit;

import dev.queencell.broker.host.Host;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.storage.journal.Journal;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.inbox.CommitPace;
import dev.queencell.broker.writer.queue.EngineCounters;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;

/**
 * Writes the writer's commits to PostgreSQL (the {@code journal}), one at a time. If the host has a
 * thread for that, a commit may <em>overlap</em>: the writer decides the next one meanwhile. A
 * commit is <em>pending</em> from {@link #send} until {@link #awaitDurable} finds it durable.
 *
 * <p>A commit is sent only after the one before is durable. So at most one commit is in doubt, and
 * nothing that was decided after a failed commit reaches the database. Responses and other visible
 * effects wait in {@link #whenDurable}. Used by the writer thread, which also runs those tasks.
 */
public final class JournalStage implements AutoCloseable {
  private final Journal journal;
  private final Host host;
  private final Runnable onWritten;
  private final Consumer<Written> durable;

  /** Null where the writer's thread writes all commits. */
  private final ExecutorService executor;

  private final List<Runnable> waiting = new ArrayList<>(); // the tasks of whenDurable

  /** The commit whose outcome the writer has yet to take, or that has failed; null for none. */
  private Sent sent;

  /** A commit that is ready to be written, its commands, and how many messages it appends. */
  public record Closed(Commit rows, List<Command> responses, int messages) {}

  /** A commit that has been written, with its times, and the CPU time of the writing thread. */
  public record Written(Closed commit, long startNanos, long endNanos, long cpuNanos) {
    public void reportTo(CommitPace pace, EngineCounters counters) {
      pace.committed(startNanos, endNanos, cpuNanos, commit.responses(), commit.messages());
      counters.committed(endNanos - startNanos, commit.messages());
      counters.commands.committed(commit.responses(), endNanos);
    }
  }

  private record Sent(Closed commit, FutureTask<Written> writing, boolean overlaps) {}

  /**
   * @param onWritten wakes the writer; runs on the journal's thread, also after a failure
   * @param durable is called for each durable commit, before the tasks that have waited for it
   */
  public JournalStage(Journal journal, Host host, Runnable onWritten, Consumer<Written> durable) {
    this.journal = journal;
    this.host = host;
    this.onWritten = onWritten;
    this.durable = durable;
    executor = host.newJournalExecutor().orElse(null);
  }

  public boolean hasThread() {
    return executor != null;
  }

  /**
   * Makes a commit pending, after {@link #awaitDurable}. Unless it overlaps, the next such wait
   * writes it.
   */
  public void send(Closed commit, boolean overlaps) {
    var writing = new FutureTask<>(() -> write(commit));
    sent = new Sent(commit, writing, overlaps && executor != null);
    if (sent.overlaps) {
      executor.execute(() -> {
        writing.run();
        onWritten.run();
      });
    }
  }

  private Written write(Closed commit) throws SQLException {
    long startNanos = host.clock().nanoTime();
    long cpuBeforeNanos = host.threadCpuNanos();
    journal.write(commit.rows());
    long cpuNanos = host.threadCpuNanos() - cpuBeforeNanos;
    return new Written(commit, startNanos, host.clock().nanoTime(), cpuNanos);
  }

  /** Runs a task once all commits that were sent are durable; never if one fails. */
  public void whenDurable(Runnable task) {
    if (sent == null) {
      task.run();
    } else {
      waiting.add(task);
    }
  }

  /** The commit that is not known to be durable; null for none. */
  public Closed pending() {
    return sent == null ? null : sent.commit;
  }

  /** Whether a commit is pending that was left to the journal's thread. */
  public boolean isOverlapping() {
    return sent != null && sent.overlaps;
  }

  /** Whether a commit is pending, and {@link #awaitDurable} would not block. */
  public boolean isWritten() {
    return sent != null && sent.writing.isDone();
  }

  /**
   * Returns once the pending commit is durable, and the tasks that waited for it have run. If the
   * commit has failed, this throws, and the commit stays pending.
   */
  public void awaitDurable() throws SQLException {
    if (sent == null) {
      return;
    }
    // The writer writes the commit itself, unless the journal's thread has begun to.
    sent.writing.run();
    var written = outcome(sent.writing);
    sent = null;
    var tasks = List.copyOf(waiting);
    waiting.clear();
    durable.accept(written);
    tasks.forEach(Runnable::run);
  }

  /** Writes the pending commit on this thread, unless it was left to the journal's thread. */
  void writeUnlessOverlapping() throws SQLException {
    if (!isOverlapping()) {
      awaitDurable();
    }
  }

  private static Written outcome(FutureTask<Written> writing) throws SQLException {
    try {
      return writing.get();
    } catch (InterruptedException e) {
      // This SQLSTATE means a lost session, so the commit counts as in doubt.
      throw new SQLException("the wait for a commit was interrupted", "08006", e);
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case SQLException failure -> throw failure;
        case Error failure -> throw failure;
        case Throwable failure -> throw new IllegalStateException("a commit has failed", failure);
      }
    }
  }

  @Override
  public void close() {
    if (executor != null) {
      executor.shutdown();
    }
  }
}
