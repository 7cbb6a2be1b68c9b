package dev.queencell.broker;

import dev.queencell.testsupport.TestDatabase;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Base class that gives each test class a database and a {@link StateFixture} on it. */
public abstract class StateCase {
  @RegisterExtension public static final TestDatabase DATABASE = BrokerDatabase.migrated();

  public static StateFixture cell;

  @BeforeAll
  static void openBroker() {
    cell = new StateFixture(DATABASE);
  }

  @AfterAll
  static void closeBroker() {
    cell.close();
  }
}
