package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.journal.Commit;
import dev.queencell.broker.store.Database;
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
 * Runs the writer's loop on its own thread while this broker owns the database, until an orderly
 * stop or the first failure. It then refuses the unfinished commands or passes them on: only a
 * commit of unknown outcome and the {@link RepeatedCommands} to retry are kept. Thread-safe.
 */
final class WriterThread {
  private static final Logger LOG = LoggerFactory.getLogger(WriterThread.class);
  private static final long JOIN_MS = 3_000;

  final Term term;
  private final RepeatedCommands repeated;
  final Thread thread = Thread.ofPlatform().name("writer").unstarted(this::run);
  private final Set<PopCommand> leftPops = Collections.synchronizedSet(new LinkedHashSet<>());

  /** PostgreSQL has rejected the last commit's rows, so the waiting commands are kept. */
  private volatile boolean refusal;

  private volatile Doubt doubt;

  /** A commit of unknown outcome, the commands that wait for it, and since when at the latest. */
  record Doubt(Commit commit, List<Command> responses, long sinceNanos) {
    Doubt {
      for (var command : responses) {
        if (command instanceof PopCommand pop) {
          pop.markInDoubt();
        }
      }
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

  /** Ends the term after a failure of the writer, and sorts the commands of its last pass. */
  void failed(Exception cause) {
    if (!term.isOver()) {
      LOG.warn("the writer of epoch {} failed, reloading: {}", term.epoch, text(cause));
      LOG.debug("cause", cause);
    }
    var left = term.writer.unfinished();
    if (cause instanceof SQLException e && Database.rowsRefused(e)) {
      repeat(left);
    } else {
      boolean inDoubt =
          cause instanceof SQLException e && Database.sessionLost(e) && !left.responses().isEmpty();
      if (inDoubt) {
        doubt = new Doubt(left.commit(), left.responses(), term.clock.nanoTime());
      } else {
        left.responses().forEach(this::leave);
      }
      left.dropped().forEach(this::leave);
      left.commands().stream()
          .filter(command -> !left.responses().contains(command))
          .forEach(this::leave);
    }
    term.end();
  }

  private void repeat(Writer.Unfinished left) {
    var commands = left.commands();
    var inCommit = new ArrayList<>(left.responses());
    if (left.turn() < commands.size() && !inCommit.contains(commands.get(left.turn()))) {
      inCommit.add(commands.get(left.turn()));
    }
    int next = Math.min(left.turn() + 1, commands.size());
    var behind = new ArrayList<>(left.dropped());
    behind.addAll(commands.subList(next, commands.size()));
    inCommit.removeIf(this::isLeftPop);
    behind.removeIf(this::isLeftPop);
    repeated.refused(inCommit, behind);
    refusal = true;
  }

  private void leave(Command command) {
    if (!isLeftPop(command)) {
      command.refuse(EngineUnavailableException.termOver());
    }
  }

  /** Keeps a pop until the term's end, since it may also be parked; false for other commands. */
  private boolean isLeftPop(Command command) {
    if (command instanceof PopCommand pop) {
      leftPops.add(pop);
      return true;
    }
    return false;
  }

  /** A refused row is a tenant's data, which PostgreSQL's text would quote. */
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
    // A writer that still waits for its commit waits for a server that does not respond.
    term.parts.journal.close();
    thread.join(JOIN_MS);
    for (var command : writer.close()) {
      if (!refusal) {
        leave(command);
      } else if (!isLeftPop(command)) {
        repeated.waits(command);
      }
    }
    List.copyOf(leftPops).forEach(PopCommand::waitForTerm);
    return Optional.ofNullable(doubt);
  }
}
