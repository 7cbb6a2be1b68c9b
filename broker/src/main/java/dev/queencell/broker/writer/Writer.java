package dev.queencell.broker.writer;

import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.writer.inbox.Command;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * The broker's single-threaded event loop, which owns the state of all queues. Each pass decides
 * the waiting commands in memory, gives ready partitions to waiting consumers, writes one commit,
 * and then responds to its requests. So a lone request commits at once, the next commit fills while
 * one is in flight or the {@code CommitPace} pauses, and a push with a waiting consumer is appended
 * and leased by the same commit. Memory runs ahead of the database, so all state is dropped and
 * reloaded when a commit fails.
 *
 * <p>A commit is <em>pending</em> in {@code parts.stage} until the writer has taken its outcome. It
 * <em>overlaps</em> if another thread writes it: the writer then decides the next one once enough
 * commands wait. That next commit is dropped with the state when the one before fails.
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
    while (step(/* waits= */ true)) {
      // Until the writer has stopped.
    }
  }

  /**
   * Runs one pass on the caller's thread, or after {@link #stop} the last commit; false once the
   * writer has stopped. Unless a test turns {@code waits} off, it sleeps until there is work.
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
        boolean lackedMemory = parts.accounting.takeLack();
        if (parts.eviction.unloadIfDue(lackedMemory)) {
          parts.committer.flush();
        }
        parts.residency.startNextLoads(parts.stage::whenDurable);
        goesOn = true;
      }
      return goesOn;
    } catch (RuntimeException e) {
      // The commands of the commit in flight get their responses by its outcome.
      parts.stage.awaitDurable();
      throw e;
    } finally {
      if (!goesOn) {
        parts.appendWatch.wakeFetchesIf(_ -> true);
        parts.stage.close();
        parts.packer.close();
      }
    }
  }

  /** Fills {@code gathered}: with one command that needs a commit alone, or else from the inbox. */
  private void gather(boolean waits) throws SQLException, InterruptedException {
    if (waits && parts.stage.pending() != null) {
      parts.inbox.awaitEnough(parts.stage.pending().responses().size(), parts.stage::isWritten);
    }
    if (parts.stage.isWritten()) {
      parts.stage.awaitDurable();
    }
    var again = parts.waiting.takeRepeated(parts.residency::request);
    if (again != null) {
      gathered.add(again);
    } else if (waits && parts.stage.pending() == null) {
      parts.inbox.letAccumulate(parts.pace);
      parts.inbox.gather(gathered, untilWakeupNanos(), COMMIT_COMMANDS_MAX, COMMIT_BYTES_MAX);
    } else {
      parts.inbox.gather(gathered, /* waitNanos= */ 0, COMMIT_COMMANDS_MAX, COMMIT_BYTES_MAX);
    }
  }

  /** The sleep until the next timer or checkpoint; 0 if loads, paging or targets have work. */
  long untilWakeupNanos() {
    long now = parts.clock.nanoTime();
    return parts.residency.hasNews() || parts.pager.isDue() || parts.dueTargets.hasNews()
        ? 0
        : parts.clock.untilWakeupNanos(now, parts.checkpoints.untilDueNanos(now));
  }

  /**
   * The {@code commands} of the pass in which the writer failed, and the failed {@code commit},
   * which may be that of the pass before.
   *
   * @param commands those of the last pass, which may be in either list too
   * @param turn the index of the command that was being processed; their number for none
   * @param responses the commands that the commit was to carry
   * @param dropped the commands that were gathered or decided after the failed commit was sent
   */
  record Unfinished(
      List<Command> commands,
      int turn,
      List<Command> responses,
      Commit commit,
      List<Command> dropped) {}

  /** The failed pass, so that its commands can be retried or refused; call it after the loop. */
  Unfinished unfinished() {
    var commands = List.copyOf(gathered);
    var decided = List.copyOf(parts.commit.responses);
    var failed = parts.stage.pending();
    boolean isOpenCommitLost = failed == null;
    if (isOpenCommitLost) {
      return new Unfinished(commands, turn, decided, parts.commit.rows(), List.of());
    }
    boolean isOfThisPass = !parts.stage.isOverlapping();
    if (isOfThisPass) {
      return new Unfinished(commands, turn, failed.responses(), failed.rows(), List.of());
    }
    var dropped = new LinkedHashSet<>(decided); // The commit that it overlapped has failed.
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
    parts.residency.buildLoadedRows(parts.loadStepRows);
    // A build schedules what fell due while its tenant was unloaded; that precedes the requests.
    parts.clock.runDueWakeups(builds ? parts.clock.nanoTime() : now); // so it needs a new time
    parts.sealer.sealNewMessages();
    parts.match.servePops(now);
    parts.pager.pageInAndOut();
    parts.dueTargets.listDue(parts.commit.nowMicros());
    // A retried command must be alone in its commit, in case that is refused again.
    boolean isRetry = gathered.size() == 1 && gathered.getFirst().strikes() > 0;
    parts.committer.flush(now, /* overlaps= */ !isRetry);
    gathered.clear();
  }

  private void stopInOrder() throws SQLException {
    long now = parts.clock.nanoTime();
    parts.history.writeAllCounts();
    parts.parked.endEmpty(parts.parkedPops());
    parts.leases.writeRelaxed();
    parts.commit.stamp(parts.clock, now);
    boolean hasDiskSpace = parts.disk.marksPassed() == 0;
    if (hasDiskSpace) {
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
