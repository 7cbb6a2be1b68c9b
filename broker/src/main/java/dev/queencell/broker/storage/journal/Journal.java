package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Database;
import java.sql.SQLException;

/**
 * Writes the broker's commits to the database, one at a time and each atomically. An instance
 * serves one term, a period in which this broker owns the database. Not thread-safe.
 */
public interface Journal extends AutoCloseable {
  /**
   * Returns once the commit is durable.
   *
   * @throws SQLException the commit is in doubt if {@link Database#sessionLost} says so; otherwise
   *     it was refused, and nothing was written
   */
  void write(Commit commit) throws SQLException;

  /** The sequence number of the commit in flight; 0 for none. Any thread may call it. */
  long commitUnderWay();

  /** Aborts the session. A commit in flight on another thread fails at once, as in doubt. */
  @Override
  void close();
}
