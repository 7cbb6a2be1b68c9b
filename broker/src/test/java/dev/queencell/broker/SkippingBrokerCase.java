package dev.queencell.broker;

import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.testsupport.TestDatabase;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Like {@link BrokerCase}, but tests can skip the broker's clock forward, and retention is fast.
 */
public abstract class SkippingBrokerCase {
  @RegisterExtension protected static final TestDatabase DATABASE = BrokerDatabase.migrated();

  protected static SkippingHost host;
  protected static OwnerEngine engine;
  protected static ApiFixture api;

  @BeforeAll
  protected static void openBroker() {
    host = new SkippingHost();
    open();
  }

  @AfterAll
  protected static void closeBroker() {
    engine.close();
    api.close();
  }

  /** Replaces the engine and the API, and keeps the clock. */
  protected static void restartBroker() {
    closeBroker();
    open();
  }

  private static void open() {
    engine = ApiFixture.engineOn(DATABASE, host);
    api = new ApiFixture(engine, true);
  }
}
