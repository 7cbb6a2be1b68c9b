package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.storage.journal.FaultyStorage.Fault;
import dev.queencell.broker.writer.Simulation;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Makes the commit of one request in twelve fail. The response must be the same as without the
 * fault, but the reload drops state that was only in memory. The model is notified of that before
 * the request if the commit was lost, and after it if the commit had happened.
 */
final class FailingCommits implements Simulation.Listener {
  private static final List<Fault> FAULTS =
      List.of(Fault.REFUSED, Fault.LOST_BEFORE_COMMIT, Fault.LOST_AFTER_COMMIT);

  private final Simulation simulation;
  private final RandomGenerator random;
  private final Runnable onReload;
  private CompletableFuture<?> request;
  private boolean reloadedAfterRequest;

  /**
   * @param simulation null on PostgreSQL, where no commit fails
   */
  FailingCommits(Simulation simulation, RandomGenerator random, Runnable onReload) {
    this.simulation = simulation;
    this.random = random;
    this.onReload = onReload;
    if (simulation != null) {
      simulation.listen(this);
    }
  }

  <T> T response(Supplier<CompletableFuture<T>> start) {
    if (simulation == null || random.nextInt(12) > 0) {
      return EngineResults.await(start.get());
    }
    simulation.failNextCommit(FAULTS.get(random.nextInt(FAULTS.size())));
    simulation.hold();
    var response = start.get();
    request = response;
    simulation.release();
    simulation.failNextCommit(null);
    request = null;
    try {
      return EngineResults.await(response);
    } catch (EngineUnavailableException e) {
      assertTrue(e.isForNextTerm(), e.toString());
      return EngineResults.await(start.get());
    }
  }

  /** The model has followed the request. */
  void endStep() {
    if (reloadedAfterRequest) {
      reloadedAfterRequest = false;
      onReload.run();
    }
  }

  @Override
  public void termBegan() {
    if (request != null && request.isDone() && !request.isCompletedExceptionally()) {
      reloadedAfterRequest = true;
    } else {
      onReload.run();
    }
  }
}
