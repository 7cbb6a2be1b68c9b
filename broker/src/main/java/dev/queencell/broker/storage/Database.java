package dev.queencell.broker.storage;

import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.platform.sql.NewerSchemaException;
import dev.queencell.platform.sql.Primary;
import dev.queencell.platform.sql.SchemaHistory;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.MigrationState;
import org.flywaydb.core.api.exception.FlywayValidateException;

/**
 * Opens JDBC connections (sessions) to the broker's PostgreSQL database, and migrates its schema.
 * It pools none: a broker has a few long-lived sessions, each for one purpose. Thread-safe.
 */
public final class Database {
  /** A session that is silent for this long is considered dead. */
  public static final int SOCKET_TIMEOUT_SECONDS = 60;

  private static final String SCHEMA = "queen";
  private static final Statements SQL = Statements.beside(Database.class);
  private static final String MIGRATIONS = "db/queen";

  /** The journal's statements differ by their combination of parts; all of them stay prepared. */
  private static final int PREPARED_STATEMENTS_MAX = 2048;

  private static final Map<String, String> DRIVER_SETTINGS =
      Map.of(
          "prepareThreshold",
          "1",
          "preparedStatementCacheQueries",
          Integer.toString(PREPARED_STATEMENTS_MAX),
          "preparedStatementCacheSizeMiB",
          "32");

  /** The SQLSTATE classes for {@link #rowsRefused}. */
  private static final List<String> ROWS_REFUSED = List.of("22", "23", "40", "44", "54", "P0");

  private final DatabaseAddress address;
  private final Primary primary;
  private final Disk disk;
  private volatile long switchesAtTakeOver;
  private volatile boolean migrated;

  public Database(DatabaseAddress address) {
    this.address = address;
    this.primary = new Primary(address, SCHEMA, DRIVER_SETTINGS);
    this.disk = new Disk(primary);
  }

  public DatabaseAddress address() {
    return address;
  }

  public Primary primary() {
    return primary;
  }

  public Disk disk() {
    return disk;
  }

  /** A disk that is never measured, so that a warm-up's writes count for no tenant. */
  public Disk scratchDisk() {
    return new Disk(primary);
  }

  /** Binds the epoch that is about to begin to the current primary. */
  public void beginTakeOver() {
    switchesAtTakeOver = primary.status().switches();
  }

  /** A promoted standby shows the owner's epoch too, but may lack some of the owner's commits. */
  void requirePrimaryOfTakeOver() throws SQLException {
    if (primary.status().switches() != switchesAtTakeOver) {
      throw new SQLException("the primary has changed since the take-over", "08006");
    }
  }

  /**
   * Opens a session.
   *
   * @param purpose its purpose, shown in {@code pg_stat_activity}
   */
  public Connection open(String purpose) throws SQLException {
    return open(purpose, SOCKET_TIMEOUT_SECONDS);
  }

  /** Opens a session with the given socket timeout, or with {@link Primary#NO_TIMEOUT}. */
  public Connection open(String purpose, int socketTimeoutSeconds) throws SQLException {
    return primary.open(purpose, socketTimeoutSeconds);
  }

  /**
   * Migrates the schema, once. Several brokers may try at the same time; a lock in PostgreSQL
   * serializes them.
   */
  public void migrate() {
    var sessions = primary.dataSource("migration", Primary.NO_TIMEOUT);
    if (migrated || SchemaHistory.isCurrent(sessions, SCHEMA, MIGRATIONS)) {
      migrated = true;
      return;
    }
    var flyway =
        Flyway.configure(Database.class.getClassLoader())
            .dataSource(sessions)
            .schemas(SCHEMA)
            .defaultSchema(SCHEMA)
            .locations("classpath:" + MIGRATIONS)
            // By default Flyway ignores the migrations of later releases.
            .ignoreMigrationPatterns(new String[0])
            .load();
    try {
      flyway.migrate();
      migrated = true;
    } catch (FlywayValidateException e) {
      var last = flyway.info().current();
      if (last != null && last.getState() == MigrationState.FUTURE_SUCCESS) {
        throw new NewerSchemaException(last.getVersion().getVersion(), last.getDescription());
      }
      throw e;
    }
  }

  /** Throws {@link NewerSchemaException} if a later release has migrated since {@link #migrate}. */
  public static void requireKnownSchema(Connection session) throws SQLException {
    record Applied(String version, String description) {}
    Tx.Row<Applied> applied = row -> new Applied(row.getString(1), row.getString(2));
    var last = new Tx(session, SQL).one("last_migration", applied).orElseThrow();
    if (!SchemaHistory.has(MIGRATIONS, last.version())) {
      throw new NewerSchemaException(last.version(), last.description());
    }
  }

  /** Whether an error means that the session is lost, rather than that a statement failed. */
  public static boolean sessionLost(SQLException e) {
    return Primary.isLost(e);
  }

  /**
   * Whether an error came from the rows' values or from a concurrent writer; the session is alive,
   * and nothing was written.
   */
  public static boolean rowsRefused(SQLException e) {
    var state = e.getSQLState();
    return state != null && ROWS_REFUSED.stream().anyMatch(state::startsWith);
  }

  /** Runs {@code SET} statements on a new session, which is closed when they fail. */
  public static Connection withSettings(Connection session, String settings) throws SQLException {
    try (var statement = session.createStatement()) {
      statement.execute(settings);
      return session;
    } catch (SQLException e) {
      session.close();
      throw e;
    }
  }

  /** Closes a session, which may be null or lost. */
  public static void close(Connection session) {
    try {
      if (session != null) {
        session.close();
      }
    } catch (SQLException e) {
      // The session is lost already.
    }
  }

  /** Aborts a session, so that a statement running on another thread fails at once. */
  public static void abort(Connection session) {
    try {
      session.abort(Runnable::run);
    } catch (SQLException e) {
      // The session is lost already.
    }
  }

  /** PostgreSQL's performance-related settings, by name. */
  public static Map<String, String> settings(Connection session) throws SQLException {
    var settings = new LinkedHashMap<String, String>();
    new Tx(session, Statements.beside(Database.class))
        .visit("postgres_settings", row -> settings.put(row.getString(1), row.getString(2)));
    return settings;
  }
}
