package dev.queencell.state.store;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.series.Ageing;
import dev.queencell.platform.series.Tier;
import dev.queencell.platform.sql.Commits;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.platform.sql.NewerSchemaException;
import dev.queencell.platform.sql.Primary;
import dev.queencell.platform.sql.PrimaryStatus;
import dev.queencell.platform.sql.SchemaHistory;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import dev.queencell.platform.sql.WalArchive;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.MigrationState;
import org.flywaydb.core.api.exception.FlywayValidateException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The tenant-state database: its connection pool, schema migration and transactions. A transaction
 * that PostgreSQL aborts as the victim of a deadlock is retried a few times.
 *
 * <p>While no synchronous standby confirms commits, transactions are read-only: keys are still
 * looked up, and a change fails at once instead of holding a connection while it waits.
 *
 * <p>Thread-safe. An unreachable database surfaces as {@link HttpProblem} 503 {@code unavailable}.
 */
public final class Database implements AutoCloseable {
  /** The body of a transaction. */
  @FunctionalInterface
  public interface Work<T> {
    T run(Tx tx) throws SQLException;
  }

  private static final Logger LOG = LoggerFactory.getLogger(Database.class);

  private static final Statements STATEMENTS = new Statements("/dev/queencell/state/sql/");

  private static final String SCHEMA = "queen_proxy";
  private static final String MIGRATIONS = "dev/queencell/state/schema";
  private static final int POOL_SIZE_MAX = 8;
  private static final int FIRST_LOGIN_RETRIES = 5;
  private static final int POOL_IDLE_MIN = 1;
  private static final int CONNECT_TIMEOUT_MS = 5_000;
  private static final int STATEMENT_TIMEOUT_MS = 10_000;
  private static final int VALIDATION_TIMEOUT_MS = 2_000;
  private static final int SILENCE_SECONDS_MAX = 15;
  private static final int ATTEMPTS_MAX = 3;

  private static final String DEADLOCK = "40P01";
  private static final String UNIQUE_VIOLATION = "23505";
  private static final String STATEMENT_CANCELLED = "57014";

  private final Primary primary;
  private final HikariDataSource pool;
  private final PrimaryWatch watch;

  private Database(Primary primary, HikariDataSource pool) {
    this.primary = primary;
    this.pool = pool;
    this.watch =
        new PrimaryWatch(primary, STATEMENTS, pool.getHikariPoolMXBean()::softEvictConnections);
  }

  /**
   * Connects and brings the schema to this build's version.
   *
   * @throws IllegalStateException when the database can't be reached or its schema is newer
   */
  public static Database open(DatabaseAddress address) {
    var primary = new Primary(address, SCHEMA, Map.of());
    var config = new HikariConfig();
    config.setPoolName("state");
    config.setDataSource(primary.dataSource("state", SILENCE_SECONDS_MAX));
    config.setMaximumPoolSize(POOL_SIZE_MAX);
    config.setMinimumIdle(POOL_IDLE_MIN);
    config.setConnectionTimeout(CONNECT_TIMEOUT_MS);
    // The pool's first login is retried like the migration's; by default one timeout ends the
    // start.
    config.setInitializationFailTimeout((long) FIRST_LOGIN_RETRIES * CONNECT_TIMEOUT_MS);
    config.setAutoCommit(false);
    config.setValidationTimeout(VALIDATION_TIMEOUT_MS);
    // The schema's triggers announce the changes of sessions without this mark on the change feed.
    config.setConnectionInitSql(
        "SET queencell.announces = 'on'; SET statement_timeout = " + STATEMENT_TIMEOUT_MS);
    // Commits those settings, which the first rollback would undo.
    config.setIsolateInternalQueries(true);
    try {
      migrate(primary);
      var database = new Database(primary, new HikariDataSource(config));
      database.watch.start();
      return database;
    } catch (RuntimeException e) {
      throw new IllegalStateException(
          "can't open the tenant-state database %s: %s".formatted(address, rootMessage(e)), e);
    }
  }

  /**
   * Runs one transaction.
   *
   * @throws HttpProblem whatever the body throws (rolled back), 409 on a unique key that a
   *     concurrent call took, 503 when the database is unreachable
   */
  public <T> T transaction(Work<T> work) {
    for (int attempt = 1; ; attempt++) {
      try {
        return attempt(work);
      } catch (SQLException e) {
        if (DEADLOCK.equals(e.getSQLState()) && attempt < ATTEMPTS_MAX) {
          continue;
        }
        throw problem(e);
      }
    }
  }

  /**
   * Runs {@link Ageing} on a session of its own, whose statements may take minutes.
   *
   * @throws HttpProblem 503 when the database is unreachable
   */
  public void age(List<Tier> tiers, Instant now, LongPredicate pause) {
    try (var session = primary.open("ageing", Ageing.SILENCE_SECONDS)) {
      Ageing.run(session, tiers, now, pause);
    } catch (SQLException e) {
      throw problem(e);
    }
  }

  /** Archives what is committed. An archive that fails has alerts of its own. */
  void flushArchive(Duration wait) {
    try (var connection = pool.getConnection()) {
      var _ = WalArchive.flush(connection, wait);
    } catch (SQLException e) {
      LOG.debug("can't archive a change: {}", e.getMessage());
    }
  }

  /** The text of a named statement. */
  public static String statement(String name) {
    return STATEMENTS.named(name);
  }

  /**
   * Checks that the database responds.
   *
   * @throws HttpProblem 503 if it does not
   */
  public void ping() {
    transaction(tx -> tx.one("edge/alive", Integer.class));
  }

  /**
   * Throws while commits are not confirmed. A retried change would find its first attempt done,
   * write nothing, and be reported as durable.
   *
   * @throws HttpProblem 503
   */
  public void requireWritable() {
    if (primary.status().unwritable() != null) {
      throw new HttpProblem(503, "the tenant-state database can't commit now", "unavailable");
    }
  }

  /** The primary as this service saw it last. */
  public PrimaryStatus primary() {
    return primary.status();
  }

  @Override
  public void close() {
    watch.close();
    pool.close();
  }

  private <T> T attempt(Work<T> work) throws SQLException {
    boolean onlyReads = false;
    // The pool rolls back a connection that returns without a commit.
    try (var connection = pool.getConnection()) {
      // The standby may have gone, or returned, during the wait for the connection.
      onlyReads = primary.status().unwritable() != null;
      connection.setReadOnly(onlyReads);
      var result = work.run(new Tx(connection, STATEMENTS));
      Commits.commit(connection);
      return result;
    } catch (SQLException e) {
      if (Commits.isUnconfirmed(e)) {
        primary.commitFailed(e);
      } else if (Primary.isReadOnly(e) && !onlyReads) {
        primary.searchAgain();
        pool.getHikariPoolMXBean().softEvictConnections();
      }
      throw e;
    }
  }

  private static HttpProblem problem(SQLException e) {
    var state = e.getSQLState();
    if (UNIQUE_VIOLATION.equals(state)) {
      return new HttpProblem(409, "a concurrent request took that name or id", "conflict");
    }
    // The parameters of a statement may hold secrets: PostgreSQL's own text names columns at most.
    LOG.error("database failed: SQLSTATE {}: {}", state, e.getMessage());
    var unavailable =
        new HttpProblem(
            503, "the tenant-state database is unavailable or overloaded", "unavailable");
    if (Primary.isLost(e)) {
      return Primary.isReadOnly(e) ? unavailable : unavailable.because("database_unreachable");
    }
    return STATEMENT_CANCELLED.equals(state)
        ? unavailable
        : new HttpProblem(500, "the tenant-state database refused the request", "internal");
  }

  private static void migrate(Primary primary) {
    var sessions = primary.dataSource("state-migration", Primary.NO_TIMEOUT);
    if (SchemaHistory.isCurrent(sessions, SCHEMA, MIGRATIONS)) {
      return;
    }
    var flyway =
        Flyway.configure()
            .dataSource(sessions)
            // On a busy machine the first login of a cold JVM can exceed its time-out.
            .connectRetries(FIRST_LOGIN_RETRIES)
            .connectRetriesInterval(1)
            .schemas(SCHEMA)
            .locations("classpath:" + MIGRATIONS)
            .validateMigrationNaming(true)
            // By default Flyway passes over the migrations of later releases.
            .ignoreMigrationPatterns(new String[0])
            .load();
    try {
      flyway.migrate();
    } catch (FlywayValidateException e) {
      var last = flyway.info().current();
      if (last != null && last.getState() == MigrationState.FUTURE_SUCCESS) {
        throw new NewerSchemaException(last.getVersion().getVersion(), last.getDescription());
      }
      throw e;
    }
  }

  private static String rootMessage(Throwable e) {
    var root = e;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return root.getMessage();
  }
}
