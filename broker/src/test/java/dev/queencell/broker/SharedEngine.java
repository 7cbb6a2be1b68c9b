package dev.queencell.broker;

import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.testsupport.SharedService;

/** A test fixture: the real engine with default settings, behind a multi-tenant HTTP API. */
public record SharedEngine(OwnerEngine engine, ApiFixture api) implements AutoCloseable {
  /** For the tests of the API that restart nothing and read no count of the whole broker. */
  public static final SharedService<SharedEngine> OF_JVM =
      new SharedService<>(
          BrokerDatabase.withClocksApart(),
          database -> {
            var engine = ApiFixture.engineOn(database);
            return new SharedEngine(engine, new ApiFixture(engine, true));
          });

  @Override
  public void close() {
    engine.close();
    api.close();
  }
}
