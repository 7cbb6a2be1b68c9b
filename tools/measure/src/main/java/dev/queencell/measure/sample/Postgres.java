package dev.queencell.measure.sample;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.postgresql.PGConnection;

/**
 * The connections over which a benchmark's resource sampler reads the broker's PostgreSQL server.
 * Counters are read through another database ({@code postgres}), so that the sampler's commits do
 * not count as the broker's. What is only visible inside the broker's database is read there, and
 * those commits are counted for the caller to subtract. A broken connection is reopened at the next
 * use.
 *
 * <p>Not thread-safe, except for {@link #sessionPids}.
 */
final class Postgres implements AutoCloseable {
  static final String APPLICATION_NAME = "queencell-sampler";

  private static final String OWN_DATABASE = "postgres";
  private static final int CONNECT_TIMEOUT_S = 3;
  private static final int RESPONSE_TIMEOUT_S = 5;
  private static final Pattern URL = Pattern.compile("(jdbc:postgresql://[^/]*/)([^?]+)(\\?.*)?");

  private final String urlStart;
  private final String urlEnd;
  private final String database;
  private final Properties properties = new Properties();
  private Connection outside;
  private Connection inside;
  private long commitsInside;
  private final Set<Long> sessionPids = ConcurrentHashMap.newKeySet();

  /**
   * Keeps the credentials; connects at the first use.
   *
   * @param url of the broker's database
   * @throws IllegalArgumentException when the URL is not PostgreSQL's
   */
  Postgres(String url, String user, String password) {
    var parts = URL.matcher(url);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "database URL is '%s'; it takes jdbc:postgresql://HOST:PORT/DATABASE".formatted(url));
    }
    this.urlStart = parts.group(1);
    this.database = parts.group(2);
    this.urlEnd = parts.group(3) == null ? "" : parts.group(3);

    properties.setProperty("user", user);
    properties.setProperty("password", password);
    properties.setProperty("ApplicationName", APPLICATION_NAME);
    properties.setProperty("connectTimeout", Integer.toString(CONNECT_TIMEOUT_S));
    properties.setProperty("loginTimeout", Integer.toString(CONNECT_TIMEOUT_S));
    properties.setProperty("socketTimeout", Integer.toString(RESPONSE_TIMEOUT_S));
    properties.setProperty("readOnly", "true");
  }

  /** The name of the broker's database. */
  String database() {
    return database;
  }

  /** How many transactions this object has committed in the broker's database so far. */
  long commitsInside() {
    return commitsInside;
  }

  /**
   * The server's processes that serve this object's sessions: what sampling costs the cell. Their
   * ids are those of the server's machine. May be called from any thread.
   */
  Set<Long> sessionPids() {
    return sessionPids;
  }

  DatabaseMetaData server() throws SQLException {
    return ownSession().getMetaData();
  }

  /** Runs a query in the sampler's own database. */
  List<Map<String, Object>> outside(String sql, String... parameters) throws SQLException {
    return rows(ownSession(), sql, parameters);
  }

  /** Runs a query in the broker's database. */
  List<Map<String, Object>> inside(String sql, String... parameters) throws SQLException {
    if (inside == null) {
      inside = open(database);
      leaveStatements(inside);
    }
    commitsInside++;
    return rows(inside, sql, parameters);
  }

  @Override
  public void close() {
    try (var _ = outside;
        var _ = inside) {
      outside = null;
      inside = null;
      sessionPids.clear();
    } catch (SQLException e) {
      // The session is broken, which is why it is closed.
    }
  }

  private Connection ownSession() throws SQLException {
    if (outside == null) {
      outside = open(OWN_DATABASE);
    }
    return outside;
  }

  private Connection open(String name) throws SQLException {
    var session = DriverManager.getConnection(urlStart + name + urlEnd, properties);
    sessionPids.add((long) session.unwrap(PGConnection.class).getBackendPID());
    return session;
  }

  /** Keeps the session's queries out of pg_stat_statements; only a superuser may do so. */
  private void leaveStatements(Connection connection) {
    commitsInside++;
    try (var statement = connection.createStatement()) {
      statement.execute("set pg_stat_statements.track = 'none'");
    } catch (SQLException e) {
      // Then the record of the statements has the sampler's own, too.
    }
  }

  /** Each row by its columns' names, in their order. The driver keeps statements prepared. */
  private List<Map<String, Object>> rows(Connection session, String sql, String... parameters)
      throws SQLException {
    try (var statement = session.prepareStatement(sql)) {
      for (int i = 0; i < parameters.length; i++) {
        statement.setString(i + 1, parameters[i]);
      }
      var result = statement.executeQuery();
      var columns = result.getMetaData();
      var rows = new ArrayList<Map<String, Object>>();
      while (result.next()) {
        var row = new LinkedHashMap<String, Object>();
        for (int i = 1; i <= columns.getColumnCount(); i++) {
          row.put(columns.getColumnLabel(i), result.getObject(i));
        }
        rows.add(row);
      }
      return rows;
    } catch (SQLException e) {
      close();
      throw e;
    }
  }
}
