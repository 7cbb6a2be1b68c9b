package dev.queencell.http.selector;

import dev.queencell.platform.HttpProblem;
import java.util.function.Predicate;

/**
 * The few requests of a service that are so many that a thread for each is what they would cost
 * most. They are begun on the thread that read them from the network, and answered from whatever
 * thread has the answer; everything else goes the usual way, to Javalin's routes.
 *
 * @param <E> how they come: over HTTP alone, or also over a link
 */
@FunctionalInterface
public interface AsyncRoutes<E extends AsyncExchange> {
  /**
   * Begins a request or leaves it to the routes, untouched. Must not block: other connections wait
   * for this thread.
   *
   * @return false: it is not one of these
   */
  boolean begin(E exchange);

  /**
   * Serves a request that was left alone, on a thread of its own, which may block.
   *
   * @return false: it is left to the routes, untouched
   */
  default boolean serve(E exchange) {
    return false;
  }

  /** Refuses a request that came while the server stops, in the words of its protocol. */
  default void refuse(E exchange, HttpProblem problem) {
    exchange.send(problem);
  }

  /**
   * Several requests have come together and begin now, one after the other.
   *
   * @return is to be run after the last one
   */
  default Runnable burst() {
    return () -> {};
  }

  /** The same routes behind a gate, which must not block: what it turns down takes a thread. */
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
