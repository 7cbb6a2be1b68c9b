package dev.queencell.broker.owner;

import dev.queencell.broker.engine.Engine.Role;
import dev.queencell.broker.journal.Storage;
import dev.queencell.broker.writer.EngineConfig;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.Terms;
import java.sql.SQLException;

/**
 * One broker process without threads: the caller begins and ends its terms, as {@link OwnerLoop}
 * does in a broker, and steps its writer.
 */
public final class SteppedOwner {
  public final OwnerEngine engine;

  private final EngineConfig config;
  private final Terms terms;
  private final Doubts doubts;
  private final RepeatedWorks repeated = new RepeatedWorks();
  private Ownership ownership;

  public SteppedOwner(EngineConfig config) {
    this.config = config;
    this.terms = new Terms(config.clock());
    this.doubts = new Doubts(config.clock());
    this.engine = new OwnerEngine(config, terms);
  }

  /** Loads a term, settles the commits in doubt, and lets the waiting requests in. */
  public Term begin(long epoch, Storage storage) throws SQLException {
    ownership = Ownership.load(epoch, engine.counters(), config, storage, doubts, repeated);
    repeated.handOver(ownership.term);
    engine.counters().takeovers.increment();
    terms.become(Role.OWNER, ownership.term, config.ownUrl());
    return ownership.term;
  }

  /**
   * Ends the term after its writer's last step.
   *
   * @param failure of that step; null when the writer has stopped in order
   */
  public void end(SQLException failure) throws InterruptedException {
    ownership.term.end();
    if (failure != null) {
      ownership.failed(failure);
    }
    terms.become(Role.LOADING, null, null);
    ownership.end().ifPresent(doubts::add);
  }

  /** An attempt to reach the database has failed. */
  public void missDatabase() {
    doubts.refuseOld();
    repeated.refuse();
  }

  /** Ends the process, after its last term. */
  public void exit() {
    engine.close();
    doubts.forget();
    repeated.refuse();
  }
}
