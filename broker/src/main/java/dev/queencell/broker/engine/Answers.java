package dev.queencell.broker.engine;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** Blocks for the future of an engine's call, and unwraps its refusal. */
public final class Answers {
  private Answers() {}

  /** Waits at most so long; after that the answer is the refusal that {@code late} supplies. */
  public static <T> T await(
      CompletableFuture<T> answer, long nanosMax, Supplier<RuntimeException> late) {
    try {
      return answer.get(nanosMax, TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      answer.completeExceptionally(late.get());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw EngineUnavailableException.inDoubt("interrupted");
    } catch (ExecutionException e) {
      // The refusal is unwrapped below.
    }
    return await(answer);
  }

  /** The answer, or the refusal that came instead. */
  public static <T> T await(CompletableFuture<T> answer) {
    try {
      return answer.get();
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
