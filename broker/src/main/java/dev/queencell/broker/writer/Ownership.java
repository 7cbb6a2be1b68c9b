package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.journal.Commit;
import dev.queencell.broker.store.Database;
import dev.queencell.broker.writer.inbox.Work;
import dev.queencell.broker.writer.pop.PopWork;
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
 * One uninterrupted ownership of the database: runs the writer of a term that was loaded, and ends
 * it in order or with the first failure. Nothing outlives it but a commit whose outcome is in
 * doubt, and the works that the next one repeats. Thread-safe.
 */
final class Ownership {
  private static final Logger LOG = LoggerFactory.getLogger(Ownership.class);
  private static final long JOIN_MS = 3_000;

  final Term term;

  private final RepeatedWorks repeated;
  private final Thread thread = Thread.ofPlatform().name("writer").unstarted(this::run);
  private final Set<PopWork> leftPops = Collections.synchronizedSet(new LinkedHashSet<>());

  private volatile boolean refusal;
  private volatile Doubt doubt;

  /**
   * A commit that may or may not have happened, and who waits for the answer.
   *
   * @param sinceNanos when it was sent, at the latest
   */
  record Doubt(Commit commit, List<Work> answers, long sinceNanos) {
    Doubt {
      for (var work : answers) {
        if (work instanceof PopWork pop) {
          pop.markInDoubt();
        }
      }
    }

    /** Tells the works of a kind that nobody knows the outcome. */
    void refuse(Class<? extends Work> kind) {
      var why = EngineUnavailableException.inDoubt("the database went away during the commit");
      answers.stream().filter(kind::isInstance).forEach(work -> work.refuse(why));
    }
  }

  Ownership(Term term, RepeatedWorks repeated) {
    this.term = term;
    this.repeated = repeated;
  }

  void startWriter() {
    thread.start();
  }

  private void run() {
    try {
      term.writer.run();
    } catch (SQLException | RuntimeException | InterruptedException e) {
      failed(e);
    }
  }

  /** The writer's thread ends with a failure; the term ends with it. */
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
          cause instanceof SQLException e && Database.sessionLost(e) && !left.answers().isEmpty();
      if (inDoubt) {
        doubt = new Doubt(left.commit(), left.answers(), term.clock.nanoTime());
      } else {
        left.answers().forEach(this::leave);
      }
      left.works().stream().filter(work -> !left.answers().contains(work)).forEach(this::leave);
    }
    term.end();
  }

  private void repeat(Writer.Unfinished left) {
    var works = left.works();
    var inCommit = new ArrayList<>(left.answers());
    if (left.turn() < works.size() && !inCommit.contains(works.get(left.turn()))) {
      inCommit.add(works.get(left.turn()));
    }
    int next = Math.min(left.turn() + 1, works.size());
    var behind = new ArrayList<>(works.subList(next, works.size()));
    inCommit.removeIf(this::isLeftPop);
    behind.removeIf(this::isLeftPop);
    repeated.refused(inCommit, behind);
    refusal = true;
  }

  private void leave(Work work) {
    if (!isLeftPop(work)) {
      work.refuse(EngineUnavailableException.termOver());
    }
  }

  /**
   * Keeps a pop until the writer has ended, since it may be both gathered and parked; false for the
   * rest.
   */
  private boolean isLeftPop(Work work) {
    if (work instanceof PopWork pop) {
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
   * Ends the term: the writer finishes the commit it is at; everybody else is left to the next
   * term, in their order when it ends for a commit that PostgreSQL refused.
   *
   * @return the commit in doubt
   */
  Optional<Doubt> end() throws InterruptedException {
    var writer = term.writer;
    term.end();
    writer.stop();
    thread.join(JOIN_MS);
    // A writer that still waits for its commit waits for a server that does not answer.
    writer.journal().close();
    thread.join(JOIN_MS);
    writer.reader.close();
    writer.overload.end();
    var left = new ArrayList<>(writer.notRepeated());
    left.addAll(writer.waiting());
    left.addAll(writer.inbox.close());
    for (var work : left) {
      if (!refusal) {
        leave(work);
      } else if (!isLeftPop(work)) {
        repeated.waits(work);
      }
    }
    List.copyOf(leftPops).forEach(PopWork::waitForTerm);
    return Optional.ofNullable(doubt);
  }
}
