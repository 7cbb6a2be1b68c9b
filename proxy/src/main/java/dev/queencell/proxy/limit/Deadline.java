package dev.queencell.proxy.limit;

import dev.queencell.platform.HttpProblem;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** The end of the time in which one request may wait. */
@FunctionalInterface
public interface Deadline {
  /** How much longer the request may wait; 0 after the deadline. */
  long leftMs();

  /**
   * Waits for a look-up at the tenant state or a broker, and throws what it throws. A late look-up
   * runs on to its own end: other requests may share it, and a limit must not take a look-up that
   * was cut for one without an answer. So it must take nothing that the request has to give back.
   *
   * @throws HttpProblem 504 at the deadline
   */
  default <T> T await(Supplier<T> lookUp) {
    try {
      return CompletableFuture.supplyAsync(lookUp, Thread::startVirtualThread)
          .orTimeout(leftMs(), TimeUnit.MILLISECONDS)
          .join();
    } catch (CompletionException e) {
      throw switch (e.getCause()) {
        case TimeoutException _ ->
            new HttpProblem(504, "upstream timeout: a lookup took too long", "upstream_timeout", 1);
        case RuntimeException refusal -> refusal;
        default -> e;
      };
    }
  }
}
