package dev.queencell.broker.engine;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** Blocks on the future of an engine call, and rethrows the call's own exception. */
public final class EngineResults {
  private EngineResults() {}

  /** Waits at most so long; then fails with the exception that {@code late} supplies. */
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

  /** The future's value; throws the refusal with which it failed. */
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
