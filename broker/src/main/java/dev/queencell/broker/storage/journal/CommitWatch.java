package dev.queencell.broker.storage.journal;

/**
 * Test hook that is called before and after each database commit, on the committing thread. Crash
 * tests use it to end the process at those points.
 */
public interface CommitWatch {
  /** Observes nothing. */
  CommitWatch NONE = new CommitWatch() {};

  /** The commit is complete, and has not been sent to the database. */
  default void beforeSend(Commit commit) {}

  /** The commit is durable, and no response has been sent yet. */
  default void afterCommit(Commit commit) {}
}
