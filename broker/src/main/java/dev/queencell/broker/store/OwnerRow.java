package dev.queencell.broker.store;

import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.UUID;

/** The one row that says in which epoch the database is owned, and where its owner serves. */
public record OwnerRow(long epoch, String url) {
  private static final Statements SQL = Statements.beside(OwnerRow.class);

  public static OwnerRow read(Connection connection) throws SQLException {
    return new Tx(connection, SQL).one("owner_read", OwnerRow.class).orElseThrow();
  }

  /**
   * Becomes the owner and returns the new epoch; empty while another one is alive.
   *
   * @param url where the caller serves; a former owner that served there and has no session left is
   *     the caller's own predecessor, whose deadline need not be waited for. A port of 0 tells
   *     nobody apart.
   */
  public static Optional<Long> take(Connection connection, UUID holder, String url, long termMs)
      throws SQLException {
    connection.setAutoCommit(false);
    try {
      var tx = new Tx(connection, SQL);
      tx.change("owner_lock");
      var predecessor = url.endsWith(":0") ? null : url;
      long fence = FencedSession.FENCE_KEY;
      var epoch = tx.one("owner_take", Long.class, holder, url, holder, predecessor, fence);
      if (epoch.isPresent()) {
        renew(connection, holder, epoch.get(), termMs);
      }
      connection.commit();
      return epoch;
    } finally {
      if (!connection.isClosed()) {
        connection.setAutoCommit(true);
      }
    }
  }

  /** Moves the deadline on; false when the ownership is lost. */
  public static boolean renew(Connection connection, UUID holder, long epoch, long termMs)
      throws SQLException {
    return new Tx(connection, SQL)
        .one("owner_renew", row -> true, termMs, epoch, holder)
        .isPresent();
  }

  /** Ends the ownership at once, so that a standby need not wait for the deadline. */
  public static void release(Connection connection) throws SQLException {
    new Tx(connection, SQL).change("owner_release");
  }
}
