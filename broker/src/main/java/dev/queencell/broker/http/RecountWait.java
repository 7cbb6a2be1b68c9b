package dev.queencell.broker.http;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.RecountingException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Lets a request wait for the recount of a queue's totals. A waiting request holds none of the
 * broker's permits, and does not keep its tenant loaded.
 */
public final class RecountWait {
  /** A recount's future never completes if its queue is unloaded or deleted, so a read retries. */
  private static final long RETRY_MS = 5_000;

  /** All retries end before the timeouts of the control plane and of published clients. */
  private static final int RETRIES_MAX = 3;

  /** Short, because a change holds one of the proxy's permits that all tenants share. */
  private static final long CHANGE_WAIT_MS = 250;

  private RecountWait() {}

  /** Returns the result of a read of totals, which is inexact if the recount takes too long. */
  static <T> T read(ApiRequest request, Supplier<T> read) {
    for (int retries = 0; retries < RETRIES_MAX; retries++) {
      try {
        return read.get();
      } catch (RecountingException e) {
        await(e.recountEnd(), RETRY_MS);
      }
    }
    request.isRecountWaitOver = true;
    return read.get();
  }

  /**
   * Waits briefly for a change's recounts, so that the next push checks {@code maxSize} against the
   * new backlog.
   */
  public static void afterChange(Supplier<List<Future<Void>>> recountEnds) {
    try {
      var ends = recountEnds.get();
      ends.forEach(end -> await(end, CHANGE_WAIT_MS / ends.size()));
    } catch (EngineUnavailableException _) {
      // The change is durable, so it succeeds also when the broker has become unavailable since.
    }
  }

  private static void await(Future<Void> recount, long timeoutMs) {
    try {
      recount.get(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException _) {
      // The caller goes on as if the recount had ended.
    }
  }
}
