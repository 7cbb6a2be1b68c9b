package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.pop.PopCommand;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the writer's loop on its own thread for one term, and sees to it that no request is
 * forgotten when the term ends. {@code TermRunner} starts it and calls {@link #end}. Thread-safe.
 *
 * <p>An unfinished command is refused, so that {@code WriterCalls} submits it in the next term; a
 * pop waits for that term by itself. But the commands of a commit in doubt wait until its outcome
 * is known, and if PostgreSQL rejected a row, {@link RepeatedCommands} retries them singly.
 */
final class WriterThread {
  private static final Logger LOG = LoggerFactory.getLogger(WriterThread.class);
  private static final long JOIN_MS = 3_000;

  final Term term;
  private final RepeatedCommands repeated;
  final Thread thread = Thread.ofPlatform().name("writer").unstarted(this::run);
  private final Set<PopCommand> leftPops = Collections.synchronizedSet(new LinkedHashSet<>());

  /** PostgreSQL has rejected a row, so {@link #end} keeps waiting commands for the retry too. */
  private volatile boolean rowsWereRefused;

  private volatile Doubt doubt; // null unless the last commit is in doubt

  /** A commit of unknown outcome, the commands that wait for it, and since when at the latest. */
  record Doubt(Commit commit, List<Command> responses, long sinceNanos) {
    Doubt {
      for (var command : responses) {
        if (command instanceof PopCommand pop) {
          pop.markInDoubt(); // It may hold a lease, so the next term must not run it again.
        }
      }
    }

    void refuseAll() {
      refuse(Command.class);
    }

    /** Refuses the commands of one class as in doubt. */
    void refuse(Class<? extends Command> kind) {
      var why =
          EngineUnavailableException.inDoubt("the database became unavailable during the commit");
      responses.stream().filter(kind::isInstance).forEach(command -> command.refuse(why));
    }
  }

  WriterThread(Term term, RepeatedCommands repeated) {
    this.term = term;
    this.repeated = repeated;
  }

  private void run() {
    try {
      term.writer.run();
    } catch (SQLException | RuntimeException | InterruptedException e) {
      failed(e);
    }
  }

  /** Ends the term after a failure of the writer, and sorts its commands as described above. */
  void failed(Exception cause) {
    if (!term.isOver()) {
      LOG.warn("the writer of epoch {} failed, reloading: {}", term.epoch, text(cause));
      LOG.debug("cause", cause);
    }
    var left = term.writer.unfinished();
    if (cause instanceof SQLException e && Database.rowsRefused(e)) {
      keepForRetry(left);
    } else {
      boolean inDoubt =
          cause instanceof SQLException e && Database.sessionLost(e) && !left.responses().isEmpty();
      if (inDoubt) {
        doubt = new Doubt(left.commit(), left.responses(), term.clock.nanoTime());
      } else {
        left.responses().forEach(this::leaveToNextTerm);
      }
      left.dropped().forEach(this::leaveToNextTerm);
      left.commands().stream()
          .filter(command -> !left.responses().contains(command))
          .forEach(this::leaveToNextTerm);
    }
    term.end();
  }

  private void keepForRetry(Writer.Unfinished left) {
    var commands = left.commands();
    var inCommit = new ArrayList<>(left.responses());
    if (left.turn() < commands.size() && !inCommit.contains(commands.get(left.turn()))) {
      inCommit.add(commands.get(left.turn())); // It was being processed, and may have added rows.
    }
    // Any other command before turn has been refused, or waits, and end() collects it.
    int next = Math.min(left.turn() + 1, commands.size());
    var queuedBehind = new ArrayList<>(left.dropped());
    queuedBehind.addAll(commands.subList(next, commands.size()));
    inCommit.removeIf(this::keepIfPop);
    queuedBehind.removeIf(this::keepIfPop);
    repeated.refused(inCommit, queuedBehind);
    rowsWereRefused = true;
  }

  private void leaveToNextTerm(Command command) {
    if (!keepIfPop(command)) {
      command.refuse(EngineUnavailableException.termOver());
    }
  }

  /** Keeps a pop for {@link #end}, in a set since it may also be parked; false for others. */
  private boolean keepIfPop(Command command) {
    if (command instanceof PopCommand pop) {
      leftPops.add(pop);
      return true;
    }
    return false;
  }

  /** The failure's text for the log, without PostgreSQL's, which would quote a tenant's row. */
  private static String text(Exception cause) {
    return cause instanceof SQLException e && Database.rowsRefused(e)
        ? "PostgreSQL refused a row, SQLSTATE " + e.getSQLState()
        : cause.toString();
  }

  /**
   * Ends the term after the writer's current commit, and returns that commit if it is in doubt. All
   * other commands go to the next term; after a refused commit they keep their order.
   */
  Optional<Doubt> end() throws InterruptedException {
    var writer = term.writer;
    term.end();
    writer.stop();
    thread.join(JOIN_MS);
    // If the writer still runs, the server does not respond. This aborts its commit, as in doubt.
    term.parts.journal.close();
    thread.join(JOIN_MS);
    for (var command : writer.close()) {
      if (!rowsWereRefused) {
        leaveToNextTerm(command);
      } else if (!keepIfPop(command)) {
        repeated.waits(command);
      }
    }
    List.copyOf(leftPops).forEach(PopCommand::waitForTerm);
    return Optional.ofNullable(doubt);
  }
}
