package dev.queencell.broker.writer;

import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.journal.Storage;
import java.sql.SQLException;

/**
 * Simulates one broker process without threads. The caller starts and ends its terms as the active
 * broker, as {@code OwnerLoop} does, and steps its writer.
 */
final class SteppedOwner {
  final OwnerEngine engine;

  private final TermRunner runner;
  private WriterThread thread;

  SteppedOwner(EngineConfig config) {
    var ownership = new Ownership(config.clock());
    this.runner = new TermRunner(ownership, config);
    this.engine = OwnerEngine.serving(ownership, config);
  }

  /** Loads a term, settles the commits in doubt, and lets the waiting requests in. */
  Term begin(long epoch, Storage storage) throws SQLException {
    runner.load(epoch, storage);
    runner.serve(stepped -> thread = stepped);
    return thread.term;
  }

  /**
   * Ends the term after its writer's last step.
   *
   * @param failure of that step; null when the writer has stopped in order
   */
  void end(SQLException failure) throws InterruptedException {
    thread.term.end();
    if (failure != null) {
      thread.failed(failure);
    }
    runner.end();
  }

  /** An attempt to reach the database has failed. */
  void missDatabase() {
    runner.refuseOverdue();
  }

  /** Ends the process, after its last term. */
  void exit() {
    engine.close();
    runner.refuseAll();
  }
}
