package dev.queencell.client.internal.work;

import dev.queencell.client.AckResult;
import dev.queencell.client.QueenException;
import dev.queencell.client.internal.http.Backoff;
import dev.queencell.client.internal.http.Refusals;
import dev.queencell.client.internal.json.AckBody;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * Sends a consume loop's acks, and retries after no response, 429 or 5xx until their lease has
 * certainly expired. After a stop, retries continue for at most 10 s. Resending an ack is harmless:
 * its lease is either still held or has ended. Thread-safe.
 */
record AckRetries(
    Function<AckBody, AckResult> request,
    int leaseSeconds,
    BooleanSupplier isStopped,
    Consumer<Throwable> onFailure) {
  private static final long STOP_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * Sends acks, and reports a failure; never throws.
   *
   * @param mayBeDone an earlier request may have applied them, so a refusal means nothing
   * @param onRefused gets the index of each ack that was refused or got no response
   */
  void send(AckBody acks, boolean mayBeDone, IntConsumer onRefused) {
    try {
      var result = sendUntilResponse(acks);
      result.refused().forEach(each -> onRefused.accept(each.index()));
      if (!mayBeDone) {
        reportRefusal(result);
      }
    } catch (RuntimeException | Error e) {
      IntStream.range(0, acks.size()).forEach(onRefused);
      onFailure.accept(e);
    }
  }

  void reportRefusal(AckResult result) {
    if (!result.allSucceeded()) {
      onFailure.accept(new IllegalStateException("ack refused: " + result.refused().getFirst()));
    }
  }

  private AckResult sendUntilResponse(AckBody acks) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(leaseSeconds);
    for (int attempt = 1; ; attempt++) {
      try {
        return request.apply(acks);
      } catch (QueenException e) {
        long now = System.nanoTime();
        if (isStopped.getAsBoolean()) {
          deadline = now + Math.min(deadline - now, STOP_NANOS);
        }
        if (!Refusals.isTemporary(e) || now - deadline > 0) {
          throw e;
        }
        onFailure.accept(e);
      }
      try {
        Thread.sleep(Backoff.ofWorkerMs(attempt));
      } catch (InterruptedException e) {
        // Only the deadline gives up an ack.
      }
    }
  }
}
