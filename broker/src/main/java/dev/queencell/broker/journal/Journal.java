package dev.queencell.broker.journal;

import dev.queencell.broker.store.Database;
import java.sql.SQLException;

/** Makes the commits of one term durable, one at a time and each atomically. Not thread-safe. */
public interface Journal extends AutoCloseable {
  /**
   * Returns once the commit is durable.
   *
   * @throws SQLException the commit is in doubt if {@link Database#sessionLost} says so; otherwise
   *     it was refused, and nothing was written
   */
  void write(Commit commit) throws SQLException;

  /** The number of the commit that is being written now; 0 for none. For any thread. */
  long commitUnderWay();

  /** Cuts the session; a commit under way on another thread fails as lost, at once. */
  @Override
  void close();
}
