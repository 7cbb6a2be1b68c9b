package dev.queencell.broker.storage;

import java.sql.SQLException;

/**
 * Ballast that the broker keeps on the database's disk, and frees when the disk is full so that
 * commits can continue. The reserve is a temporary table, so it works on any PostgreSQL. Its
 * session does nothing else, since a commit may be waiting for the release. Thread-safe.
 */
public final class Reserve {
  /** Four segments of WAL, or eight full commits. */
  public static final long BYTES = 64L << 20;

  private static final int PAGE_BYTES = 8192;
  private static final int FREEZE_AGE = 10_000_000;

  private final KeptSession session;
  private volatile boolean held;

  Reserve(KeptSession session) {
    this.session = session;
  }

  /** The bytes that are held now. */
  public long heldBytes() {
    return held ? BYTES : 0;
  }

  /** Fills the reserve, unless it is held. */
  synchronized void fill() throws SQLException {
    if (!held) {
      session.call(tx -> tx.onTables(BYTES / PAGE_BYTES).change("disk/reserve_fill"));
      held = true;
    }
  }

  /**
   * Freezes a held reserve before its transaction ids get old, and detects the loss of its session.
   */
  public synchronized void tend() throws SQLException {
    try {
      if (held && session.call(tx -> tx.number("disk/reserve_age")) > FREEZE_AGE) {
        session.call(tx -> tx.change("disk/reserve_freeze"));
      }
    } catch (SQLException e) {
      held = false;
      throw e;
    }
  }

  /** Frees the reserve's space. */
  public synchronized void release() {
    try {
      if (held) {
        held = false;
        session.call(tx -> tx.change("disk/reserve_drop"));
      }
    } catch (SQLException e) {
      // The session has ended, and the table with it.
    }
  }

  synchronized void close() {
    session.close();
    held = false;
  }
}
