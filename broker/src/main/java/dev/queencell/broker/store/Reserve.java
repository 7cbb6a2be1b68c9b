package dev.queencell.broker.store;

import dev.queencell.http.sql.Primary;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Space that the broker holds on the database's disk, to give it up when the disk is full. The
 * reserve is a temporary table, so any PostgreSQL can hold it. Its session also measures the
 * database and asks for checkpoints. Thread-safe.
 */
public final class Reserve implements AutoCloseable {
  /** Four segments of WAL, or eight full commits. */
  public static final long BYTES = 64L << 20;

  private static final Statements SQL = Statements.beside(Reserve.class);
  private static final int PAGE_BYTES = 8192;
  private static final int FREEZE_AGE = 10_000_000;

  private final Primary primary;
  private Connection session;
  private volatile boolean held;

  private interface Call<T> {
    T on(Tx tx) throws SQLException;
  }

  Reserve(Primary primary) {
    this.primary = primary;
  }

  /** The bytes that are held now. */
  public long heldBytes() {
    return held ? BYTES : 0;
  }

  /** Takes the space unless it is held, and notices the loss of the session that held it. */
  public synchronized void hold() throws SQLException {
    if (!held) {
      call(tx -> tx.onTables(BYTES / PAGE_BYTES).change("disk/reserve_fill"));
      held = true;
    } else if (call(tx -> tx.number("disk/reserve_age")) > FREEZE_AGE) {
      call(tx -> tx.change("disk/reserve_freeze"));
    }
  }

  /** Gives the space up. */
  public synchronized void release() {
    try {
      if (held) {
        held = false;
        call(tx -> tx.change("disk/reserve_drop"));
      }
    } catch (SQLException e) {
      // The session has ended, and the table with it.
    }
  }

  /** The size of the database's files, the reserve included. */
  public long databaseBytes() throws SQLException {
    return call(tx -> tx.number("disk/database_bytes"));
  }

  /** Has PostgreSQL reuse its WAL files if it has written more than so much, and the role may. */
  void limitWal(long bytesMax) throws SQLException {
    if (call(tx -> tx.one("disk/wal_since_checkpoint", Long.class)).orElse(0L) > bytesMax) {
      call(tx -> tx.change("disk/checkpoint"));
    }
  }

  private synchronized <T> T call(Call<T> call) throws SQLException {
    try {
      if (session == null) {
        session = primary.open("disk", Database.SOCKET_TIMEOUT_SECONDS);
      }
      return call.on(new Tx(session, SQL));
    } catch (SQLException e) {
      close();
      throw e;
    }
  }

  /** Ends the session, and with it the reserve. The next call opens another session. */
  @Override
  public synchronized void close() {
    Database.close(session);
    session = null;
    held = false;
  }
}
