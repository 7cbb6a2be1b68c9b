package dev.queencell.proxy.limit;

import dev.queencell.platform.HttpProblem;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** The deadline of one request, which bounds all of its waits together. */
@FunctionalInterface
public interface Deadline {
  /** How much longer the request may wait; 0 after the deadline. */
  long leftMs();

  /**
   * Waits for a lookup at the tenant state or a broker, and rethrows its exception. A lookup that
   * times out here is not cancelled: other requests may share it, and a limit must not mistake a
   * cancelled lookup for an unavailable service. So a lookup must acquire nothing that the request
   * has to release.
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
