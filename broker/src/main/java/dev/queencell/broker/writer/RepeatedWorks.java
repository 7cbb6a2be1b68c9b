package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.writer.inbox.Work;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Requests that outlive a term which ended because PostgreSQL refused a commit for what was in it.
 * Nothing of that commit is written, so that they may be done anew: those that it carried are
 * repeated one by one, each with a commit of its own, and so the one that is at fault fails alone;
 * those that only waited go on waiting. Pops see to themselves. Thread-safe.
 */
final class RepeatedWorks {
  /**
   * A work that waits for a read is never alone in its commit; it fails after so many refused ones.
   */
  private static final int STRIKES_MAX = 3;

  private final Set<Work> repeated = new LinkedHashSet<>();
  private final Set<Work> waiting = new LinkedHashSet<>();

  /**
   * A commit was refused.
   *
   * @param inCommit whose work was in it
   * @param behind who had not had their turn yet
   */
  synchronized void refused(List<Work> inCommit, List<Work> behind) {
    if (inCommit.size() == 1 && inCommit.getFirst().strikes > 0) {
      // It was alone with itself, and has had its second try.
      inCommit.getFirst().fail();
    } else {
      for (var work : inCommit) {
        work.strikes++;
        if (work.strikes < STRIKES_MAX && work.again()) {
          repeated.add(work);
        } else {
          work.fail();
        }
      }
    }
    behind.forEach(this::waits);
  }

  /** A work waited in a term that ends. */
  synchronized void waits(Work work) {
    if (work.again()) {
      waiting.add(work);
    } else {
      work.refuse(EngineUnavailableException.termOver());
    }
  }

  /** Gives the works to a new term, before the writer's thread is started. */
  synchronized void handOver(Term term) {
    repeated.forEach(term.writer::repeat);
    waiting.forEach(term::post);
    repeated.clear();
    waiting.clear();
  }

  /** There is no term to go on in. */
  synchronized void refuse() {
    var all = new ArrayList<>(repeated);
    all.addAll(waiting);
    repeated.clear();
    waiting.clear();
    all.forEach(work -> work.refuse(EngineUnavailableException.termOver()));
  }
}
