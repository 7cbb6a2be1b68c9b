package dev.queencell.broker.share;

import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Budget;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Holds the response to a change of a whole queue until the queue's totals are recounted, so that
 * every later request finds them exact. A waiting request keeps one of the proxy's permits, so only
 * a few of a tenant's requests wait at once. Thread-safe.
 */
public final class RecountWaits {
  /** Ends before the timeouts of the control plane, the proxy and published clients. */
  public static final int WAIT_SECONDS_MAX = 15;

  private static final int WAITS_MAX = 32;
  private static final int WAITS_OF_TENANT_MAX = 8;

  private final Budget<UUID> waits = new Budget<>(WAITS_MAX);

  /**
   * Waits until no recount is under way; false if one goes on.
   *
   * @param recountEnd finds a recount that is under way. It is asked every second, because the
   *     future of a deleted or unloaded queue never completes
   */
  public boolean await(UUID tenant, Supplier<Optional<Future<Void>>> recountEnd) {
    var end = recountEnd.get();
    if (end.isEmpty() || !tryEnter(tenant)) {
      return end.isEmpty();
    }
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS_MAX);
    try {
      while (end.isPresent() && System.nanoTime() - deadlineNanos < 0) {
        awaitBriefly(end.get());
        end = recountEnd.get();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      leave(tenant);
    }
    return end.isEmpty();
  }

  public BudgetUse use() {
    return waits.use();
  }

  private static void awaitBriefly(Future<Void> end) throws InterruptedException {
    try {
      end.get(1, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException _) {
      // The caller looks for the recount again.
    }
  }

  private synchronized boolean tryEnter(UUID tenant) {
    return waits.held(tenant) < WAITS_OF_TENANT_MAX && waits.tryTake(tenant, 1);
  }

  private synchronized void leave(UUID tenant) {
    waits.giveBack(tenant, 1);
  }
}
