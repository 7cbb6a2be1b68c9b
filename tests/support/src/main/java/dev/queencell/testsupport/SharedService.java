package dev.queencell.testsupport;

import java.util.function.Function;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that runs one service, on a database of its own, for all test classes that
 * register the same instance. It starts with the first of them, and ends after the JVM's last test.
 * Each test needs a tenant or names of its own, and may neither stop the service nor change what
 * holds for all its tenants.
 */
public final class SharedService<T extends AutoCloseable> implements BeforeAllCallback {
  private final TestDatabase database;
  private final Function<TestDatabase, T> start;
  private volatile T service;

  /**
   * @param database registered nowhere else
   */
  public SharedService(TestDatabase database, Function<TestDatabase, T> start) {
    this.database = database;
    this.start = start;
  }

  @Override
  public synchronized void beforeAll(ExtensionContext context) throws Exception {
    var store = context.getRoot().getStore(ExtensionContext.Namespace.create(SharedService.class));
    if (store.get(this) == null) {
      database.beforeAll(context);
      service = start.apply(database);
      // The store closes its last entry first, and so the service before its database's server.
      store.put(this, service);
    }
  }

  /** The service, from the class's {@code @BeforeAll} on. */
  public T get() {
    return service;
  }

  public TestDatabase database() {
    return database;
  }
}
