package dev.queencell.http.selector;

import dev.queencell.platform.HttpProblem;
import java.util.function.Predicate;

/**
 * The non-blocking handlers for a service's most frequent requests, for which a thread each would
 * be the main cost. Such a request begins on the selector thread that read it, and any thread may
 * send its response. Every other request gets a thread, for {@link #serve} or Javalin's blocking
 * routes.
 *
 * @param <E> the type of request: over HTTP alone, or also over a link (the proxy's multiplexed
 *     connection)
 */
@FunctionalInterface
public interface AsyncRoutes<E extends AsyncExchange> {
  /**
   * Begins a request, or declines it without side effects. Must not block: other connections wait
   * for this thread.
   *
   * @return false when the request is declined
   */
  boolean begin(E exchange);

  /**
   * Serves a request that {@link #begin} has declined, on its own thread, which may block.
   *
   * @return false to leave it to Javalin's routes, without side effects
   */
  default boolean serve(E exchange) {
    return false;
  }

  /** Refuses a request that came while the server stops, in the error format of its protocol. */
  default void refuse(E exchange, HttpProblem problem) {
    exchange.send(problem);
  }

  /**
   * Is called before several requests that arrived together are begun, one after the other.
   *
   * @return a task to run after the last one
   */
  default Runnable burst() {
    return () -> {};
  }

  /**
   * The same routes behind a filter, which must not block; a request that it declines takes a
   * thread.
   */
  default AsyncRoutes<E> onlyIf(Predicate<? super E> gate) {
    var routes = this;
    return new AsyncRoutes<>() {
      @Override
      public boolean begin(E exchange) {
        return gate.test(exchange) && routes.begin(exchange);
      }

      @Override
      public boolean serve(E exchange) {
        return routes.serve(exchange);
      }

      @Override
      public Runnable burst() {
        return routes.burst();
      }
    };
  }
}
