package dev.queencell.broker.writer;

import dev.queencell.broker.journal.Commit;
import dev.queencell.broker.writer.inbox.Command;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * The broker's single-threaded event loop. It owns the state of all queues, makes every decision in
 * memory, and makes the decisions durable with one group commit at a time.
 *
 * <p>Each pass takes the waiting commands, decides them, seals the new segments, gives ready
 * partitions to waiting consumers, writes one commit, and then responds to that commit's requests.
 * So a lone request commits at once, the next commit fills while one is in flight or the {@code
 * CommitPace} pauses, and a push with a waiting consumer is appended and leased by the same commit.
 * Memory runs ahead of the database; when a commit fails, all state is dropped and reloaded, so
 * that it never holds what PostgreSQL does not.
 *
 * <p>While the {@code JournalStage}'s thread writes a commit, the writer decides the next one if
 * enough commands wait. That next commit is dropped with the state when the one before fails.
 */
final class Writer {
  private static final int COMMIT_COMMANDS_MAX = 4_096;

  private static final long COMMIT_BYTES_MAX = 8L * 1024 * 1024;

  private final WriterParts parts;
  private final List<Command> gathered = new ArrayList<>();

  /** Index of the gathered command that is being processed; the list's size once all are done. */
  private int turn;

  private volatile boolean stopping;

  Writer(WriterParts parts) {
    this.parts = parts;
  }

  /** Runs passes until {@link #stop}. An exception ends the term; see {@link #unfinished()}. */
  void run() throws SQLException, InterruptedException {
    while (step(true)) {
      // Until the writer has stopped.
    }
  }

  /**
   * Runs one pass on the caller's thread, or after {@link #stop} the last commit; false once the
   * writer has stopped. With {@code waits} it waits for the pace, and for a command or a wakeup.
   */
  boolean step(boolean waits) throws SQLException, InterruptedException {
    boolean goesOn = false;
    try {
      if (stopping) {
        stopInOrder();
      } else if (parts.checkpoints.rollsForward()) {
        parts.committer.writeRolledForward();
        goesOn = true;
      } else {
        gather(waits);
        pass();
        if (parts.eviction.review(parts.accounting.takeLack())) {
          parts.committer.flush();
        }
        parts.residency.loadNext(parts.stage::whenDurable);
        goesOn = true;
      }
      return goesOn;
    } catch (RuntimeException e) {
      // The commands of the commit in flight get their responses by its outcome.
      parts.stage.await();
      throw e;
    } finally {
      if (!goesOn) {
        parts.appendWatch.wakeIf(_ -> true);
        parts.stage.close();
        parts.packer.close();
      }
    }
  }

  private void gather(boolean waits) throws SQLException, InterruptedException {
    if (waits && parts.stage.pending() != null) {
      parts.inbox.awaitEnough(parts.stage.pending().responses().size(), parts.stage::isWritten);
    }
    if (parts.stage.isWritten()) {
      parts.stage.await();
    }
    var again = parts.waiting.takeRepeated(parts.residency::request);
    if (again != null) {
      gathered.add(again);
    } else if (waits && parts.stage.pending() == null) {
      parts.inbox.pause(parts.pace);
      parts.inbox.gather(gathered, untilWakeupNanos(), COMMIT_COMMANDS_MAX, COMMIT_BYTES_MAX);
    } else {
      parts.inbox.gather(gathered, 0, COMMIT_COMMANDS_MAX, COMMIT_BYTES_MAX);
    }
  }

  long untilWakeupNanos() {
    long now = parts.clock.nanoTime();
    return parts.residency.hasNews() || parts.pager.isDue() || parts.dueTargets.hasNews()
        ? 0
        : parts.clock.untilWakeupNanos(now, parts.checkpoints.untilDueNanos(now));
  }

  /**
   * The commands of the pass in which the writer failed, and the failed commit, which may be that
   * of the pass before.
   *
   * @param commands that were gathered
   * @param turn which of them was being processed for that commit; their number for none
   * @param responses the commands that the commit was to carry
   * @param dropped the commands that were gathered or decided after the failed commit was sent
   */
  record Unfinished(
      List<Command> commands,
      int turn,
      List<Command> responses,
      Commit commit,
      List<Command> dropped) {}

  /** The failed pass; call this after the writer's loop has ended. */
  Unfinished unfinished() {
    var commands = List.copyOf(gathered);
    var decided = List.copyOf(parts.commit.responses);
    var failed = parts.stage.pending();
    if (failed == null) {
      return new Unfinished(commands, turn, decided, parts.commit.rows(), List.of());
    }
    if (!parts.stage.isOverlapping()) {
      return new Unfinished(commands, turn, failed.responses(), failed.rows(), List.of());
    }
    var dropped = new LinkedHashSet<>(decided);
    dropped.addAll(commands.subList(Math.min(turn, commands.size()), commands.size()));
    return new Unfinished(
        commands, commands.size(), failed.responses(), failed.rows(), List.copyOf(dropped));
  }

  private void pass() throws SQLException {
    long now = parts.clock.nanoTime();
    parts.commit.stamp(parts.clock, now);
    for (turn = 0; turn < gathered.size(); turn++) {
      parts.dispatcher.process(gathered.get(turn));
    }
    boolean builds = parts.residency.isBuilding();
    parts.residency.build(parts.loadStepRows);
    // What has fallen due while a tenant was unloaded comes before the tenant's requests.
    parts.clock.runDueWakeups(builds ? parts.clock.nanoTime() : now);
    parts.sealer.seal();
    parts.match.run(now);
    parts.pager.run();
    parts.dueTargets.run(parts.commit.nowMicros());
    // A retried command must be alone in its commit, in case that is refused again.
    parts.committer.flush(now, gathered.size() != 1 || gathered.getFirst().strikes() == 0);
    gathered.clear();
  }

  private void stopInOrder() throws SQLException {
    long now = parts.clock.nanoTime();
    parts.history.flush();
    parts.parked.endEmpty(parts.parkedPops());
    parts.leases.writeAll();

    parts.commit.stamp(parts.clock, now);
    if (parts.disk.marksPassed() == 0) {
      parts.eviction.saveForStop();
    }
    parts.committer.flushLast(now);
  }

  /** Ends the loop after its pass, with a last commit and a response to each parked pop. */
  void stop() {
    stopping = true;
    parts.inbox.wake();
  }

  /** Closes reader and inbox after the thread has ended, and returns all waiting commands. */
  List<Command> close() {
    parts.reader.close();
    parts.residency.close();
    parts.dueTargets.close();
    parts.shares.pushHolds.freeAll();
    var waiting = parts.waiting.all();
    for (var pop : parts.parkedPops()) {
      parts.parked.leave(pop);
      waiting.add(pop);
    }
    waiting.addAll(parts.inbox.close());
    return waiting;
  }
}
