package dev.queencell.broker;

import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.testsupport.TestDatabase;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Base class that gives each test class a database, and a broker with tenants in the test's JVM.
 */
public abstract class BrokerCase {
  @RegisterExtension protected static final TestDatabase DATABASE = BrokerDatabase.migrated();

  protected static OwnerEngine engine;
  protected static ApiFixture api;

  @BeforeAll
  protected static void openBroker() {
    engine = ApiFixture.engineOn(DATABASE);
    api = new ApiFixture(engine, true);
  }

  @AfterAll
  protected static void closeBroker() {
    engine.close();
    api.close();
  }

  /** Replaces the engine and the API. This invalidates existing API clients. */
  protected static void restartBroker() {
    closeBroker();
    openBroker();
  }
}
