package dev.queencell.testsupport;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A database of its own for a test class:
 *
 * <pre>{@code
 * @RegisterExtension
 * static final TestDatabase DATABASE = TestDatabase.of("broker", Schema::migrate);
 * }</pre>
 *
 * All registered instances in a JVM share one server. The schema is made once per name, in a
 * template, and cloned for each class, which takes some ten milliseconds; the clone is dropped
 * after the class. The server is not durable; a test that crashes PostgreSQL starts its own with
 * {@code PostgresServer.durable()}.
 *
 * <p>Registered on a static field. Its accessors work from the class's {@code @BeforeAll} on.
 */
public final class TestDatabase implements BeforeAllCallback, AfterAllCallback, AutoCloseable {
  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(TestDatabase.class);

  /** Makes a schema in an empty database. */
  @FunctionalInterface
  public interface Schema {
    void create(DataSource database) throws Exception;
  }

  /** A service's own migrations, which open their sessions themselves. */
  @FunctionalInterface
  public interface Migrations {
    void run(String jdbcUrl, String user, String password);

    /** Runs them in a database of a test's server. */
    default void runIn(DataSource database) throws SQLException {
      var source = database.unwrap(PGSimpleDataSource.class);
      var url =
          "jdbc:postgresql://%s:%d/%s"
              .formatted(
                  source.getServerNames()[0], source.getPortNumbers()[0], source.getDatabaseName());
      run(url, source.getUser(), source.getPassword());
    }
  }

  private final String schemaName;
  private final Schema schema;
  private Shared shared;
  private String database;

  /** Kept for queries: a new session costs PostgreSQL many times as much as a small query. */
  private Connection reader;

  private TestDatabase(String schemaName, Schema schema) {
    if (!schemaName.matches("[a-z][a-z0-9_]{0,30}")) {
      throw new IllegalArgumentException(
          "schema name is '%s'; it takes lowercase letters, digits and underscores, at most 31"
              .formatted(schemaName));
    }
    this.schemaName = schemaName;
    this.schema = schema;
  }

  /**
   * A database with a schema in it.
   *
   * @param schemaName names the template; the same name means the same schema in the whole JVM
   * @param schema run once per name; it must close the connections that it opens
   */
  public static TestDatabase of(String schemaName, Schema schema) {
    return new TestDatabase(schemaName, schema);
  }

  /** The same with the schema that a service's migrations make. */
  public static TestDatabase migrated(String schemaName, Migrations migrations) {
    return of(schemaName, migrations::runIn);
  }

  /** An empty database. */
  public static TestDatabase empty() {
    return new TestDatabase("empty", ignored -> {});
  }

  /**
   * An empty database on a server of its own, for tests that JUnit Jupiter does not run; close it.
   */
  public static TestDatabase standalone() {
    var alone = empty();
    alone.shared = Shared.start();
    alone.database = alone.shared.clone(alone.schemaName, alone.schema);
    return alone;
  }

  /** Stops the server of a {@link #standalone()} database. */
  @Override
  public void close() {
    started().close();
    database = null;
  }

  @Override
  public void beforeAll(ExtensionContext context) throws Exception {
    var store = context.getRoot().getStore(NAMESPACE);
    shared = store.computeIfAbsent(Shared.class, key -> Shared.start(), Shared.class);
    database = shared.clone(schemaName, schema);
  }

  @Override
  public void afterAll(ExtensionContext context) throws SQLException {
    closeReader();
    if (database != null) {
      shared.drop(database);
      database = null;
    }
  }

  /** Replaces the database by a fresh clone under the same name; open connections are cut. */
  public void reset() throws Exception {
    shared.drop(database());
    shared.cloneAs(database, schemaName, schema);
  }

  /** Replaces the database by a copy of another one, in which no session may be open. */
  public void resetTo(TestDatabase original) throws SQLException {
    original.closeReader();
    shared.drop(database());
    shared.copy(original.database(), database);
  }

  public String host() {
    return started().server.host();
  }

  public int port() {
    return started().server.port();
  }

  public String user() {
    return started().server.user();
  }

  public String password() {
    return started().server.password();
  }

  /** The database's name on the server. */
  public String database() {
    started();
    return database;
  }

  /** The URL without user and password. */
  public String jdbcUrl() {
    return "jdbc:postgresql://%s:%d/%s".formatted(host(), port(), database());
  }

  /** A source whose every connection is a new one. */
  public DataSource dataSource() {
    return started().server.dataSource(database());
  }

  public Connection connect() throws SQLException {
    return dataSource().getConnection();
  }

  /** Runs statements in order, in a new session. */
  public void execute(String... statements) {
    try (var session = connect();
        var statement = session.createStatement()) {
      for (var sql : statements) {
        statement.execute(sql);
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  /** The first column of a query's first row, as a whole number. */
  public long number(String query) {
    return read(query, row -> row.getLong(1)).getFirst();
  }

  /** The rows of a query, each with blanks between its columns. */
  public List<String> rows(String query) {
    return read(
        query,
        row -> {
          var columns = new StringJoiner(" ");
          for (int i = 1; i <= row.getMetaData().getColumnCount(); i++) {
            columns.add(row.getString(i));
          }
          return columns.toString();
        });
  }

  private interface Row<T> {
    T read(ResultSet row) throws SQLException;
  }

  private synchronized <T> List<T> read(String query, Row<T> reading) {
    try {
      // Tests end the sessions of their database.
      if (reader == null || !reader.isValid(0)) {
        closeReader();
        reader = connect();
      }
      try (var statement = reader.createStatement();
          var row = statement.executeQuery(query)) {
        var all = new ArrayList<T>();
        while (row.next()) {
          all.add(reading.read(row));
        }
        return all;
      }
    } catch (SQLException e) {
      throw new IllegalStateException(query, e);
    }
  }

  private synchronized void closeReader() throws SQLException {
    if (reader != null) {
      reader.close();
      reader = null;
    }
  }

  private Shared started() {
    if (database == null) {
      throw new IllegalStateException(
          "the database is there between the class's first @BeforeAll and its last @AfterAll only;"
              + " is the field static and annotated with @RegisterExtension?");
    }
    return shared;
  }

  /** The server with its templates; JUnit closes it after the last test of the JVM. */
  private static final class Shared implements AutoCloseable {
    private final TestServer server;
    private final ConcurrentMap<String, String> templates = new ConcurrentHashMap<>();
    private final AtomicInteger clones = new AtomicInteger();

    Shared(TestServer server) {
      this.server = server;
    }

    static Shared start() {
      return new Shared(TestServer.start(System.getProperty(TestServer.KIND_PROPERTY, "embedded")));
    }

    String clone(String schemaName, Schema schema) {
      return cloneAs(
          "test_%s_%d".formatted(schemaName, clones.incrementAndGet()), schemaName, schema);
    }

    String cloneAs(String name, String schemaName, Schema schema) {
      var template = templates.computeIfAbsent(schemaName, key -> createTemplate(key, schema));
      copy(template, name);
      return name;
    }

    void copy(String original, String name) {
      execute("CREATE DATABASE %s TEMPLATE %s".formatted(name, original));
    }

    void drop(String name) {
      execute("DROP DATABASE IF EXISTS %s WITH (FORCE)".formatted(name));
    }

    private String createTemplate(String schemaName, Schema schema) {
      var template = "template_" + schemaName.toLowerCase(Locale.ROOT);
      execute("CREATE DATABASE " + template);
      try {
        schema.create(server.dataSource(template));
      } catch (Exception e) {
        drop(template);
        throw new IllegalStateException("the schema '" + schemaName + "' can't be made", e);
      }
      // A database with a session in it can't be cloned; this also keeps new ones out.
      execute("ALTER DATABASE %s ALLOW_CONNECTIONS false".formatted(template));
      return template;
    }

    private void execute(String statement) {
      try (var connection = server.dataSource("postgres").getConnection();
          var sql = connection.createStatement()) {
        sql.execute(statement);
      } catch (SQLException e) {
        throw new IllegalStateException(statement + " failed: " + e.getMessage(), e);
      }
    }

    @Override
    public void close() {
      server.close();
    }
  }
}
