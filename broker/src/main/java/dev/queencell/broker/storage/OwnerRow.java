package dev.queencell.broker.storage;

import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.UUID;

/**
 * The single database row that records which broker owns the database: the epoch, which grows with
 * each takeover, and the owner's URL. Its static methods acquire, renew and release the ownership.
 */
public record OwnerRow(long epoch, String url) {
  private static final Statements SQL = Statements.beside(OwnerRow.class);

  public static OwnerRow read(Connection connection) throws SQLException {
    return new Tx(connection, SQL).one("owner_read", OwnerRow.class).orElseThrow();
  }

  /**
   * Acquires the ownership and returns the new epoch; empty while another owner is alive.
   *
   * @param url the caller's URL. A former owner with the same URL and no session left is the
   *     caller's predecessor, so its deadline is not waited for. A URL with port 0 never matches.
   */
  public static Optional<Long> take(Connection connection, UUID holder, String url, long leaseMs)
      throws SQLException {
    connection.setAutoCommit(false);
    try {
      var tx = new Tx(connection, SQL);
      tx.change("owner_lock");
      var predecessor = url.endsWith(":0") ? null : url;
      long fence = FencedSession.FENCE_KEY;
      var epoch = tx.one("owner_take", Long.class, holder, url, holder, predecessor, fence);
      if (epoch.isPresent()) {
        renew(connection, holder, epoch.get(), leaseMs);
      }
      connection.commit();
      return epoch;
    } finally {
      if (!connection.isClosed()) {
        connection.setAutoCommit(true);
      }
    }
  }

  /** Extends the deadline; false when the ownership is lost. */
  public static boolean renew(Connection connection, UUID holder, long epoch, long leaseMs)
      throws SQLException {
    return new Tx(connection, SQL)
        .one("owner_renew", row -> true, leaseMs, epoch, holder)
        .isPresent();
  }

  /** Ends the ownership at once, so that a standby need not wait for the deadline. */
  public static void release(Connection connection) throws SQLException {
    new Tx(connection, SQL).change("owner_release");
  }
}
