package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.writer.inbox.Command;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Keeps commands for a retry after PostgreSQL has rejected the rows of their group commit, which
 * stores nothing and makes the writer reload. Each retryable command of that commit gets a commit
 * of its own, so only the faulty one fails. Commands that had not been processed are queued again;
 * pops wait out the reload by themselves. Thread-safe.
 */
final class RepeatedCommands {
  /** Bounds the retries of a command that waits for a read, and so is never alone in a commit. */
  private static final int STRIKES_MAX = 3;

  private final Set<Command> repeated = new LinkedHashSet<>(); // Each gets a commit of its own.
  private final Set<Command> waiting = new LinkedHashSet<>(); // These go to the next inbox.

  /** Takes the commands of a rejected commit, and those that were to follow it. */
  synchronized void refused(List<Command> inCommit, List<Command> behind) {
    if (inCommit.size() == 1 && inCommit.getFirst().strikes() > 0) {
      // Its commit was rejected before, and now it was alone, so it is the faulty one.
      inCommit.getFirst().fail();
    } else {
      for (var command : inCommit) {
        // strike() counts this rejection; again() resets the command, if it can be retried.
        if (command.strike() < STRIKES_MAX && command.again()) {
          repeated.add(command);
        } else {
          command.fail();
        }
      }
    }
    behind.forEach(this::waits);
  }

  /** Keeps an unprocessed command for the next term, or refuses it if it can't be retried. */
  synchronized void waits(Command command) {
    if (command.again()) {
      waiting.add(command);
    } else {
      command.refuse(EngineUnavailableException.termOver()); // Its caller may send it anew.
    }
  }

  /** Gives the commands to a new term, before the writer's thread is started. */
  synchronized void handOver(Term term) {
    repeated.forEach(term.parts.waiting::repeat);
    waiting.forEach(term::post);
    repeated.clear();
    waiting.clear();
  }

  /** Refuses all kept commands, since no term can begin. */
  synchronized void refuse() {
    var all = Stream.concat(repeated.stream(), waiting.stream()).toList();
    repeated.clear();
    waiting.clear();
    all.forEach(command -> command.refuse(EngineUnavailableException.termOver()));
  }
}
