package dev.queencell.broker.storage.journal;

import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Fails the next commit of entries like a cut database connection, so that its outcome is unknown
 * to the writer.
 */
public final class LostSession implements CommitWatch {
  public final AtomicBoolean beforeSend = new AtomicBoolean();
  public final AtomicBoolean afterCommit = new AtomicBoolean();

  @Override
  public void beforeSend(Commit commit) {
    loseOnce(beforeSend, commit);
  }

  @Override
  public void afterCommit(Commit commit) {
    loseOnce(afterCommit, commit);
  }

  @SuppressWarnings("unchecked") // The journal declares the exception; a watch does not.
  private static <E extends Exception> void loseOnce(AtomicBoolean armed, Commit commit) throws E {
    if (!commit.entries.isEmpty() && armed.getAndSet(false)) {
      throw (E) new SQLException("the connection was cut", "08006");
    }
  }
}
