package dev.queencell.broker.engine;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** Blocks for the future of an engine's call, and unwraps its refusal. */
public final class EngineResults {
  private EngineResults() {}

  /** Waits at most so long; after that the answer is the refusal that {@code late} supplies. */
  public static <T> T await(
      CompletableFuture<T> response, long nanosMax, Supplier<RuntimeException> late) {
    try {
      return response.get(nanosMax, TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      response.completeExceptionally(late.get());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw EngineUnavailableException.inDoubt("interrupted");
    } catch (ExecutionException e) {
      // The refusal is unwrapped below.
    }
    return await(response);
  }

  /** The answer, or the refusal that came instead. */
  public static <T> T await(CompletableFuture<T> response) {
    try {
      return response.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw EngineUnavailableException.inDoubt("interrupted");
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException refusal) {
        throw refusal;
      }
      throw new IllegalStateException(e.getCause());
    }
  }
}
