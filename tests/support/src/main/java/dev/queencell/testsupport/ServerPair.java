package dev.queencell.testsupport;

import java.sql.SQLException;
import java.util.Map;

/**
 * A PostgreSQL primary and its synchronous standby, with a database that an ordinary role owns.
 * That role's sessions begin with synchronous commit and warnings off, so a service must set both
 * itself.
 *
 * @param first the initial primary
 */
public record ServerPair(PostgresServer first, PostgresServer second) implements AutoCloseable {
  /** The name of the role and of its database. */
  public static final String OWNER = "ordinary";

  public static ServerPair start() {
    var first =
        PostgresServer.disposable(
            Map.of("wal_level", "replica", "max_wal_senders", "4", "wal_keep_size", "128MB"));
    addOwner(first, first.password());
    var pair = new ServerPair(first, first.standby());
    set(first, "synchronous_standby_names", "*");
    Await.until(
        "the standby is synchronous",
        () -> "sync".equals(sql(first, "SELECT sync_state FROM pg_stat_replication")));
    return pair;
  }

  /** Gives a server the role and its database. */
  public static void addOwner(PostgresServer server, String password) {
    sql(
        server,
        "SET scram_iterations = 1; CREATE ROLE %s LOGIN PASSWORD '%s'".formatted(OWNER, password));
    sql(server, "ALTER ROLE %s SET client_min_messages = error".formatted(OWNER));
    sql(server, "CREATE DATABASE %1$s OWNER %1$s".formatted(OWNER));
  }

  /** A service's settings that begin with a prefix; the standby comes first among the hosts. */
  public Map<String, String> settings(String prefix) {
    return Map.of(
        prefix + "_HOST",
        address(second) + "," + address(first),
        prefix + "_USER",
        OWNER,
        prefix + "_DB",
        OWNER,
        prefix + "_PASSWORD",
        first.password());
  }

  public static String address(PostgresServer server) {
    return server.host() + ":" + server.port();
  }

  /** Makes the standby a primary, without a standby of its own. */
  public void promote() {
    sql(second, "SELECT pg_promote()");
  }

  /** Changes a setting of a running server. */
  public static void set(PostgresServer server, String name, String value) {
    sql(server, "ALTER SYSTEM SET %s = '%s'".formatted(name, value));
    sql(server, "SELECT pg_reload_conf()");
    Await.until(name + " is in force", () -> value.equals(sql(server, "SHOW " + name)));
  }

  /** Runs a statement as the superuser. Returns its first value, or null. */
  public static String sql(PostgresServer server, String sql) {
    try (var session = server.dataSource("postgres").getConnection();
        var statement = session.createStatement()) {
      var rows = statement.execute(sql) ? statement.getResultSet() : null;
      return rows != null && rows.next() ? rows.getString(1) : null;
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    second.close();
    first.close();
  }
}
