package dev.queencell.cell.postgres;

import dev.queencell.platform.Resources;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/**
 * Checks whether an external PostgreSQL server is suitable for storing the messages. The broker
 * keeps state in its sessions (an advisory lock, prepared statements), so a connection pooler in
 * transaction mode is rejected.
 */
public final class ExistingServer {
  /** The oldest release that will do. */
  private static final int MAJOR_MIN = 16;

  /** Two do for an idle pool; the others are for a pool that has other clients. */
  private static final int FURTHER_QUERIES = 8;

  /**
   * The properties of a PostgreSQL server that decide whether it is usable, as {@code
   * server-facts.sql} returns them.
   */
  record Facts(int major, boolean isStandby, boolean mayCreate, String encoding) {}

  private ExistingServer() {}

  /**
   * Checks its release, that it takes writes and that a connection keeps its session.
   *
   * @return a description of the server, for people
   * @throws IllegalStateException with the reason when it can't hold the messages
   */
  public static String check(DataSource server) {
    try (var first = server.getConnection();
        var second = server.getConnection()) {
      var version = first.getMetaData().getDatabaseProductVersion();
      requireUsable(facts(first), version);
      if (!keepsItsSession(first, second)) {
        throw new IllegalStateException(
            "a connection pooler shares PostgreSQL's sessions between clients (transaction"
                + " mode); the broker needs session mode or a direct connection");
      }
      return "PostgreSQL " + version + ", a connection keeps its session";
    } catch (SQLException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  static void requireUsable(Facts facts, String version) {
    if (facts.major() < MAJOR_MIN) {
      throw new IllegalStateException(
          "the server is PostgreSQL %s; the cell needs %d or newer".formatted(version, MAJOR_MIN));
    }
    if (facts.isStandby()) {
      throw new IllegalStateException("the server is a standby and accepts no writes");
    }
    if (!facts.encoding().equals("UTF8")) {
      throw new IllegalStateException(
          "the database's encoding is %s; the cell needs UTF8".formatted(facts.encoding()));
    }
    if (!facts.mayCreate()) {
      throw new IllegalStateException(
          "the role may not create schemas in the database; grant it CREATE on the database");
    }
  }

  private static Facts facts(Connection connected) throws SQLException {
    try (var query = connected.createStatement();
        var row = query.executeQuery(Resources.text(ExistingServer.class, "server-facts.sql"))) {
      row.next();
      return new Facts(
          row.getInt("version_number") / 10_000,
          row.getBoolean("is_standby"),
          row.getBoolean("may_create"),
          row.getString("encoding"));
    }
  }

  /**
   * Whether {@code first} is served by one and the same process while {@code second} has a
   * transaction open, and afterwards. A pooler in transaction mode that lends out the session it
   * got back last gives the first one's to the second. One that goes round robin gives the second
   * one's to the first, once that session is free again.
   */
  static boolean keepsItsSession(Connection first, Connection second) throws SQLException {
    int before = servedBy(first);
    second.setAutoCommit(false);
    try {
      int other = servedBy(second);
      if (other == before || servedBy(first) != before) {
        return false;
      }
    } finally {
      second.rollback();
    }
    for (int i = 0; i < FURTHER_QUERIES; i++) {
      if (servedBy(first) != before) {
        return false;
      }
    }
    return true;
  }

  private static int servedBy(Connection connected) throws SQLException {
    try (var query = connected.createStatement();
        var row = query.executeQuery(Resources.text(ExistingServer.class, "served-by.sql"))) {
      row.next();
      return row.getInt(1);
    }
  }
}
