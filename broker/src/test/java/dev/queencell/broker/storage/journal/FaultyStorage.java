package dev.queencell.broker.storage.journal;

import java.io.Serial;
import java.sql.SQLException;

/** A storage whose next commit can be made to fail. Used by one thread at a time. */
public final class FaultyStorage implements Storage {
  /** The faults that can be injected into a commit. */
  public enum Fault {
    /** The database refuses its rows. */
    REFUSED,
    /** The session is lost, and the commit with it. */
    LOST_BEFORE_COMMIT,
    /** The session is lost, and the commit is durable. */
    LOST_AFTER_COMMIT,
    /** The broker dies, and the commit with it. */
    KILLED_BEFORE_COMMIT,
    /** The broker dies, and the commit is durable. */
    KILLED_AFTER_COMMIT
  }

  /** Thrown to simulate a killed broker: it unwinds the writer, and no broker code catches it. */
  public static final class Killed extends Error {
    @Serial private static final long serialVersionUID = 1;

    Killed() {
      super(null, null, false, false);
    }
  }

  private final Storage storage;
  private final CommitWatch watch;
  private Fault next;

  /**
   * @param watch sees each commit before its fault, and those that become durable
   */
  public FaultyStorage(Storage storage, CommitWatch watch) {
    this.storage = storage;
    this.watch = watch;
  }

  /** Has the next commit fail; null: none. */
  public void failNextCommit(Fault fault) {
    next = fault;
  }

  @Override
  public Journal journal(long epoch) throws SQLException {
    var journal = storage.journal(epoch);
    return new Journal() {
      @Override
      public void write(Commit commit) throws SQLException {
        writeOrFail(journal, commit);
      }

      @Override
      public long commitUnderWay() {
        return journal.commitUnderWay();
      }

      @Override
      public void close() {
        journal.close();
      }
    };
  }

  private void writeOrFail(Journal journal, Commit commit) throws SQLException {
    watch.beforeSend(commit);
    var fault = next;
    next = null;
    if (fault == null || fault == Fault.LOST_AFTER_COMMIT || fault == Fault.KILLED_AFTER_COMMIT) {
      try {
        journal.write(commit);
      } catch (SQLException e) {
        throw new AssertionError("the writer sent a commit that the storage refuses", e);
      }
      watch.afterCommit(commit);
    }
    switch (fault) {
      case null -> {}
      case REFUSED -> throw new SQLException("refused on purpose", "23000");
      case LOST_BEFORE_COMMIT, LOST_AFTER_COMMIT ->
          throw new SQLException("lost on purpose", "08006");
      case KILLED_BEFORE_COMMIT, KILLED_AFTER_COMMIT -> throw new Killed();
    }
  }

  @Override
  public Reader reader(long epoch) throws SQLException {
    return storage.reader(epoch);
  }

  @Override
  public Snapshot snapshot() throws SQLException {
    return storage.snapshot();
  }
}
