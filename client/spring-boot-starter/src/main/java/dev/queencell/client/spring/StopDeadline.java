package dev.queencell.client.spring;

import dev.queencell.client.Consumption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import org.springframework.context.SmartLifecycle;

/**
 * Interrupts the listeners' handlers that outlast {@code timeout-per-shutdown-phase}, and gives
 * their messages back. Spring does not tell a bean that its time is up, but goes on to the next
 * phase, which is this bean's. The beans that the handlers use are then still there.
 *
 * <p>It must not depend on {@link QueenListeners}, since Spring stops a bean's dependents first.
 */
final class StopDeadline implements SmartLifecycle {
  private volatile List<Consumption> loops = List.of();

  /** Takes the loops that have begun to stop. */
  void watch(List<Consumption> stopping) {
    loops = stopping;
  }

  @Override
  public void start() {}

  @Override
  public void stop() {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var loop : loops) {
        var ignored = threads.submit(() -> loop.close(Duration.ZERO));
      }
    }
    loops = List.of();
  }

  @Override
  public boolean isRunning() {
    return loops.stream().anyMatch(Consumption::isRunning);
  }

  @Override
  public int getPhase() {
    return DEFAULT_PHASE - 1;
  }
}
