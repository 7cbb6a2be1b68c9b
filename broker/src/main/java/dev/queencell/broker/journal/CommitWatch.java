package dev.queencell.broker.journal;

/**
 * Observes the writer's commits, on the thread that writes them, for tests that end the process
 * just before or after a commit.
 */
public interface CommitWatch {
  /** Observes nothing. */
  CommitWatch NONE = new CommitWatch() {};

  /** The commit is complete, and has not been sent to the database. */
  default void beforeSend(Commit commit) {}

  /** The commit is durable, and nobody has been answered. */
  default void afterCommit(Commit commit) {}
}
