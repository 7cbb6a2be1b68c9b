package dev.queencell.broker.features;

import dev.queencell.broker.api.http.ApiRoutes;

/** Something that the broker offers beyond queues. It registers its routes, and closes. */
public interface Feature extends AutoCloseable {
  void register(ApiRoutes routes);

  /** Stops the feature's threads, after the server has stopped. */
  @Override
  default void close() {}

  /** This feature with a background task, which {@code stop} ends when the feature closes. */
  default Feature stopping(Runnable stop) {
    return new Feature() {
      @Override
      public void register(ApiRoutes routes) {
        Feature.this.register(routes);
      }

      @Override
      public void close() {
        Feature.this.close();
        stop.run();
      }
    };
  }
}
