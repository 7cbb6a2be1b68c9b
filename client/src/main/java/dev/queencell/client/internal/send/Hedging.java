package dev.queencell.client.internal.send;

import dev.queencell.client.QueenException;
import dev.queencell.client.internal.http.Refusals;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Hedged requests: when a response is overdue, the request is sent again while the first stays
 * open, since a client can't distinguish a slow server from a dead connection.
 */
final class Hedging {
  private static final long PAUSE_MS = 1_000;

  private Hedging() {}

  /**
   * Repeats an idempotent request each time a wait passes without a response, and keeps the earlier
   * ones open. The first outcome counts. A repeat's temporary error is no outcome: the original may
   * still succeed.
   *
   * @param repeats is called on the caller's thread
   */
  static <T> T firstOutcome(
      Callable<T> request, Supplier<Callable<T>> repeats, LongSupplier silenceMs)
      throws InterruptedException {
    var threads = Executors.newVirtualThreadPerTaskExecutor();
    try {
      var attempts = new ExecutorCompletionService<T>(threads);
      var original = attempts.submit(request);
      for (long waitMs = silenceMs.getAsLong(); ; ) {
        var done = attempts.poll(waitMs, TimeUnit.MILLISECONDS);
        if (done == null) {
          var ignored = attempts.submit(repeats.get());
          waitMs = silenceMs.getAsLong();
          continue;
        }
        try {
          return done.get();
        } catch (ExecutionException e) {
          if (original.state() == Future.State.FAILED
              || !(e.getCause() instanceof QueenException known && Refusals.isTemporary(known))) {
            throw e.getCause() instanceof RuntimeException thrown
                ? thrown
                : new IllegalStateException(e);
          }
          waitMs = Refusals.retryAfterMs(known) + PAUSE_MS;
        }
      }
    } finally {
      threads.shutdownNow();
    }
  }
}
