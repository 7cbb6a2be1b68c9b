package dev.queencell.broker.writer;

import dev.queencell.broker.journal.Commit;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.inbox.CommitPace;
import dev.queencell.broker.writer.inbox.Inbox;
import dev.queencell.broker.writer.residency.Residency;
import dev.queencell.broker.writer.state.OpenCommit;
import dev.queencell.broker.writer.state.WriterClock;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * The thread that owns all queues, decides everything about them in memory, and makes its decisions
 * durable with one transaction at a time.
 *
 * <p>The loop: gather what waits; let each piece of work decide; seal the new segments; hand ready
 * partitions to waiting consumers; write one commit; answer everybody it carried. So a lone request
 * commits at once, the next transaction fills while one is in flight and while the {@link
 * CommitPace} asks for a pause, and a push whose consumer is parked is appended and leased by the
 * same commit. Memory runs ahead of the commit; when a commit fails, the whole term's memory is
 * dropped and loaded anew, so that it never holds what PostgreSQL does not.
 *
 * <p>While the {@link JournalStage}'s thread writes a commit, the writer decides the next one if
 * enough work waits. That next commit is dropped with the memory when the one before fails.
 */
final class Writer {
  private static final int COMMIT_COMMANDS_MAX = 4_096;

  private static final long COMMIT_BYTES_MAX = 8L * 1024 * 1024;

  private final WriterParts parts;

  private final WriterClock clock;
  private final Inbox inbox;
  private final OpenCommit commit;
  private final JournalStage stage;
  private final CommandDispatcher dispatcher;
  private final Committer committer;
  private final Residency residency;
  private final List<Command> gathered = new ArrayList<>();

  /** Index of the gathered work that is being processed; the list's size once all are done. */
  private int turn;

  private volatile boolean stopping;

  Writer(WriterParts parts) {
    this.parts = parts;
    clock = parts.clock;
    inbox = parts.inbox;
    commit = parts.commit;
    stage = parts.stage;
    dispatcher = parts.dispatcher;
    committer = parts.committer;
    residency = parts.residency;
  }

  /** Runs passes until {@link #stop}. An exception ends the term; see {@link #unfinished()}. */
  void run() throws SQLException, InterruptedException {
    while (step(true)) {
      // Until the writer has stopped.
    }
  }

  /**
   * Runs one pass on the caller's thread, or after {@link #stop} the last commit; false once the
   * writer has stopped. With {@code waits} it waits for the pace, and for work or an alarm.
   */
  boolean step(boolean waits) throws SQLException, InterruptedException {
    boolean goesOn = false;
    try {
      if (stopping) {
        stopInOrder();
      } else if (committer.rollsForward()) {
        committer.writeRolledForward();
        goesOn = true;
      } else {
        gather(waits);
        pass();
        if (parts.eviction.review(parts.accounting.takeLack())) {
          committer.flush();
        }
        residency.loadNext(stage::whenDurable);
        goesOn = true;
      }
      return goesOn;
    } catch (RuntimeException e) {
      // The works of the commit under way are answered by its outcome.
      stage.await();
      throw e;
    } finally {
      if (!goesOn) {
        parts.appendWatch.wakeIf(_ -> true);
        stage.close();
        parts.sealer.close();
      }
    }
  }

  private void gather(boolean waits) throws SQLException, InterruptedException {
    if (waits && stage.pending() != null) {
      inbox.awaitEnough(stage.pending().responses().size(), stage::isWritten);
    }
    if (stage.isWritten()) {
      stage.await();
    }
    var again = dispatcher.takeRepeated();
    if (again != null) {

      gathered.add(again);
    } else if (waits && stage.pending() == null) {
      inbox.pause(parts.pace);
      inbox.gather(gathered, untilAlarmNanos(), COMMIT_COMMANDS_MAX, COMMIT_BYTES_MAX);
    } else {
      inbox.gather(gathered, 0, COMMIT_COMMANDS_MAX, COMMIT_BYTES_MAX);
    }
  }

  /** How long the writer has nothing to do, unless work arrives; between two steps. */
  long idleNanos() {
    return !committer.rollsForward()
            && dispatcher.nextRepeated(tenant -> !residency.isAwaited(tenant)) == null
            && inbox.isEmpty()
            && !stage.isWritten()
        ? untilAlarmNanos()
        : 0;
  }

  private long untilAlarmNanos() {
    long now = clock.nanoTime();
    return residency.hasNews() || parts.pager.isDue()
        ? 0
        : clock.untilAlarmNanos(now, committer.untilCheckpointNanos(now));
  }

  /**
   * The works of the pass in which the writer failed, and the failed commit, which may be that of
   * the pass before.
   *
   * @param commands that were gathered
   * @param turn which of them was being processed for that commit; their number for none
   * @param responses the works that the commit was to carry
   * @param dropped the works that were gathered or decided after the failed commit was sent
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
    var decided = List.copyOf(commit.responses);
    var failed = stage.pending();
    if (failed == null) {
      return new Unfinished(commands, turn, decided, commit.rows(), List.of());
    }
    if (!stage.isOverlapping()) {
      return new Unfinished(commands, turn, failed.responses(), failed.rows(), List.of());
    }
    var dropped = new LinkedHashSet<>(decided);
    dropped.addAll(commands.subList(Math.min(turn, commands.size()), commands.size()));
    return new Unfinished(
        commands, commands.size(), failed.responses(), failed.rows(), List.copyOf(dropped));
  }

  /** One pass of the loop: decides the gathered works, and sends their commit. */
  private void pass() throws SQLException {
    long now = clock.nanoTime();
    commit.stamp(clock, now);
    for (turn = 0; turn < gathered.size(); turn++) {
      dispatcher.process(gathered.get(turn));
    }
    boolean builds = residency.isBuilding();
    residency.build(parts.loadStepRows);
    // What has fallen due while a tenant was unloaded comes before the tenant's requests.
    clock.runDueAlarms(builds ? clock.nanoTime() : now);
    parts.sealer.seal();
    parts.match.run(now);
    parts.pager.run();
    // A repeated work must meet a further refusal alone.
    committer.flush(now, gathered.size() != 1 || gathered.getFirst().strikes == 0);
    gathered.clear();
  }

  private void stopInOrder() throws SQLException {
    long now = clock.nanoTime();
    parts.history.flush();
    parts.parked.endEmpty(parts.parkedPops());
    parts.leases.writeAll();

    commit.stamp(clock, now);
    if (parts.disk.marksPassed() == 0) {
      parts.eviction.saveForStop();
    }
    committer.flushLast(now);
  }

  /** Ends the loop after its pass, with a last commit and an answer to each parked pop. */
  void stop() {
    stopping = true;
    inbox.wake();
  }

  /**
   * Closes reader and inbox after the thread has ended, and returns every work that still waits.
   */
  List<Command> close() {
    parts.reader.close();
    residency.close();
    parts.shares.pushHolds.freeAll();
    var waiting = dispatcher.waiting();
    for (var pop : parts.parkedPops()) {
      parts.parked.leave(pop);
      waiting.add(pop);
    }
    waiting.addAll(inbox.close());
    return waiting;
  }
}
