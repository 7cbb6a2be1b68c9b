package dev.queencell.platform.share;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/**
 * Runs a long computation on a platform thread, which the kernel preempts, while its caller waits.
 * A virtual thread keeps its carrier until it blocks, and a service on one CPU has a single
 * carrier. {@link Thread#yield} is not enough, since two threads that yield pass the carrier only
 * to each other. Thread-safe.
 */
public final class LongWork {
  /** A scan of fewer bytes takes less than a millisecond. */
  private static final long BYTES_MIN = 64 * 1024;

  private static final Executor THREADS =
      Executors.newFixedThreadPool(4, Thread.ofPlatform().daemon().name("long-work").factory());

  private LongWork() {}

  /** Returns the work's result, or throws what it throws. */
  public static <T> T run(Supplier<T> work) {
    try {
      return CompletableFuture.supplyAsync(work, THREADS).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException failure ? failure : e;
    }
  }

  /** The same for work that scans so many bytes; a short scan stays on the caller's thread. */
  public static <T> T scan(long bytes, Supplier<T> work) {
    return bytes < BYTES_MIN ? work.get() : run(work);
  }
}
