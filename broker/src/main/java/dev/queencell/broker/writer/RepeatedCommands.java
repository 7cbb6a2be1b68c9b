package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.writer.inbox.Command;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Keeps one faulty command from failing all others in its group commit. If PostgreSQL rejects a
 * row, the whole commit is lost and the term ends. The commands wait here, and the next term
 * retries each in a commit of its own, so only the faulty one is rejected again. Pops don't come
 * here, since they wait for the next term anyway. Thread-safe, as it outlives each writer thread.
 */
final class RepeatedCommands {
  /**
   * A command fails at this many rejections (strikes), even if it was never alone: a retry that has
   * to wait for a read is resumed among other commands.
   */
  private static final int STRIKES_MAX = 3;

  private final Set<Command> repeated = new LinkedHashSet<>(); // Each gets a commit of its own.
  private final Set<Command> waiting = new LinkedHashSet<>(); // These go to the next inbox.

  /** Takes the commands of a rejected commit, and the blameless ones queued {@code behind} it. */
  synchronized void refused(List<Command> inCommit, List<Command> behind) {
    if (inCommit.size() == 1 && inCommit.getFirst().strikes() > 0) {
      // Its commit was rejected before, and now it was alone, so it is the faulty one.
      inCommit.getFirst().failAsRejected();
    } else {
      for (var command : inCommit) {
        if (command.strike() < STRIKES_MAX && command.prepareRetry()) {
          repeated.add(command);
        } else {
          command.failAsRejected();
        }
      }
    }
    behind.forEach(this::waits);
  }

  /** Keeps an unprocessed command for the next term, or refuses it if it can't be retried. */
  synchronized void waits(Command command) {
    if (command.prepareRetry()) {
      waiting.add(command);
    } else {
      command.refuse(EngineUnavailableException.termOver());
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
