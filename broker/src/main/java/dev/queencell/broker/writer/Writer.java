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
        parts.committer.writeRolledForward(); // first, the rows that the last term left out of date
        goesOn = true;
      } else {
        gather(waits);
        pass();
        boolean lackedMemory = parts.accounting.takeLack();
        if (parts.eviction.review(lackedMemory)) {
          parts.committer.flush(); // Tenants were unloaded, and this stores their rows.
        }
        parts.residency.loadNext(parts.stage::whenDurable); // starts to read wanted tenants
        goesOn = true;
      }
      return goesOn;
    } catch (RuntimeException e) {
      // The commands of the commit in flight get their responses by its outcome.
      parts.stage.await();
      throw e;
    } finally {
      if (!goesOn) {
        parts.appendWatch.wakeIf(_ -> true); // ends the waits of long-polling fetches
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
      parts.stage.await(); // does not block; releases the responses, or throws the failure
    }
    var again = parts.waiting.takeRepeated(parts.residency::request); // skips unloaded tenants
    if (again != null) {
      gathered.add(again);
    } else if (waits && parts.stage.pending() == null) {
      parts.inbox.pause(parts.pace); // lets commands accumulate, so that they share a commit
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
    if (failed == null) { // No commit was pending, so the open one is lost.
      return new Unfinished(commands, turn, decided, parts.commit.rows(), List.of());
    }
    if (!parts.stage.isOverlapping()) { // This pass's own commit has failed.
      return new Unfinished(commands, turn, failed.responses(), failed.rows(), List.of());
    }
    var dropped = new LinkedHashSet<>(decided); // The commit that it overlapped has failed.
    dropped.addAll(commands.subList(Math.min(turn, commands.size()), commands.size()));
    return new Unfinished(
        commands, commands.size(), failed.responses(), failed.rows(), List.copyOf(dropped));
  }

  private void pass() throws SQLException {
    long now = parts.clock.nanoTime();
    parts.commit.stamp(parts.clock, now); // one timestamp for all its decisions
    for (turn = 0; turn < gathered.size(); turn++) {
      parts.dispatcher.process(gathered.get(turn));
    }
    boolean builds = parts.residency.isBuilding();
    parts.residency.build(parts.loadStepRows); // turns some rows of loading tenants into objects
    // A build schedules what fell due while its tenant was unloaded; that precedes the requests.
    parts.clock.runDueWakeups(builds ? parts.clock.nanoTime() : now); // so it needs a new time
    parts.sealer.seal(); // packs each partition's new messages into a segment
    parts.match.run(now); // gives ready partitions to the pops that wait
    parts.pager.run(); // moves partitions into and out of memory
    parts.dueTargets.run(parts.commit.nowMicros()); // finds the targets that have messages due
    // A retried command must be alone in its commit, in case that is refused again.
    boolean isRetry = gathered.size() == 1 && gathered.getFirst().strikes() > 0;
    parts.committer.flush(now, /* overlaps= */ !isRetry);
    gathered.clear();
  }

  private void stopInOrder() throws SQLException {
    long now = parts.clock.nanoTime();
    parts.history.flush(); // the queues' counts for each minute
    parts.parked.endEmpty(parts.parkedPops()); // responds to each without messages
    parts.leases.writeAll(); // those that were only in memory
    parts.commit.stamp(parts.clock, now);
    if (parts.disk.marksPassed() == 0) { // The disk has room.
      parts.eviction.saveForStop(); // what an unloading saves, such as the order of deliveries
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
    parts.shares.pushHolds.freeAll(); // releases the responses that were delayed to slow producers
    var waiting = parts.waiting.all();
    for (var pop : parts.parkedPops()) {
      parts.parked.leave(pop);
      waiting.add(pop);
    }
    waiting.addAll(parts.inbox.close());
    return waiting;
  }
}
