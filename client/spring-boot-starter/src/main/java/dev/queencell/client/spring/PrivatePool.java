package dev.queencell.client.spring;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import com.zaxxer.hikari.util.Credentials;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;

/**
 * A small copy of the application's HikariCP pool, for {@link PlainSends}. A thread that sends may
 * hold a connection without Spring knowing it, as in a query's row callback, and threads that each
 * waited for a second one would exhaust the application's pool. Needs HikariCP. Thread-safe.
 */
final class PrivatePool {
  private static final int CONNECTIONS_MAX = 4;

  /** Validating four dead connections must leave time to open one within a send's 5 s. */
  private static final long VALIDATION_MS = 1_000;

  /** Lets the server's timeout come first, which keeps the connection. */
  private static final int NETWORK_GRACE_MS = 250;

  private final HikariDataSource original;

  /** Unlike a data source, this takes a timeout for each call. */
  private final HikariPool pool;

  private volatile @Nullable String user;

  private PrivatePool(HikariDataSource original) {
    this.original = original;
    user = original.getUsername();
    var config = new SameCredentials(original);
    original.copyStateTo(config);
    config.setPoolName(original.getPoolName() + "-queen-outbox");
    config.setMaximumPoolSize(Math.min(CONNECTIONS_MAX, original.getMaximumPoolSize()));
    config.setMinimumIdle(0);
    config.setValidationTimeout(VALIDATION_MS);
    // Otherwise a new connection's own SQL would leave a transaction open.
    config.setAutoCommit(true);
    config.setInitializationFailTimeout(-1);
    config.validate();
    pool = new HikariPool(config);
  }

  /** Null unless the source is or wraps a HikariCP pool. */
  static @Nullable PrivatePool copyOf(DataSource source) {
    // A routing source chooses by the thread, and this one may be in a read-only transaction.
    var original =
        CompletableFuture.supplyAsync(
                () -> DataSources.unwrap(source, HikariDataSource.class),
                Thread::startVirtualThread)
            .join();
    return original == null ? null : new PrivatePool(original);
  }

  /**
   * Runs the work on a connection without auto-commit, and rolls back what it does not commit.
   *
   * @param leftMs the time that remains, which is positive
   */
  <T> T call(IntSupplier leftMs, ConnectionCallback<T> work) {
    evictIfUserChanged();
    try (var connection = pool.getConnection(leftMs.getAsInt())) {
      connection.setNetworkTimeout(Runnable::run, leftMs.getAsInt() + NETWORK_GRACE_MS);
      connection.setAutoCommit(false);
      return work.doInConnection(connection);
    } catch (SQLException e) {
      var task = "looking for earlier jobs in queen_outbox";
      var translated = new SQLExceptionSubclassTranslator().translate(task, null, e);
      throw translated == null ? new UncategorizedSQLException(task, null, e) : translated;
    }
  }

  /** A role that was rotated out loses its rights, also in its open sessions. */
  private void evictIfUserChanged() {
    var present = original.getUsername();
    if (!Objects.equals(present, user)) {
      pool.softEvictConnections();
      user = present;
    }
  }

  void close() {
    try {
      pool.shutdown();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Credentials may rotate, and HikariCP asks its configuration for them at each login. */
  private static final class SameCredentials extends HikariConfig {
    private final HikariConfig original;

    SameCredentials(HikariConfig original) {
      this.original = original;
    }

    @Override
    public Credentials getCredentials() {
      return original.getCredentials();
    }

    @Override
    public String getUsername() {
      return original.getUsername();
    }

    @Override
    public String getPassword() {
      return original.getPassword();
    }
  }
}
