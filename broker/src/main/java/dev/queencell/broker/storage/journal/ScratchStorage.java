package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.SegmentReader;
import dev.queencell.platform.sql.Tx;
import java.io.Reader;
import java.sql.SQLException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Throwaway storage for the JIT warm-up: temporary copies of the tables, in a database session that
 * can't write the real ones. Only that session sees the copies, so all commits and reads share it
 * under a lock. Thread-safe, if reads run on {@link #newReadExecutor}.
 */
public final class ScratchStorage implements Storage, Journal {
  private final Journal journal;
  private final Reader reader;

  public ScratchStorage(Database database) throws SQLException {
    var setUp =
        PostgresStorage.SQL.named("scratch_tables") + ";" + PostgresJournal.SESSION_SETTINGS;
    var session = Database.withSettings(database.open("warm-up"), setUp);
    var statements = PostgresStorage.SQL.moved("queen", "pg_temp");
    var storeTx = new Tx(session, SegmentReader.SQL.moved("queen", "pg_temp"));
    journal = new PostgresJournal(session, statements, CommitWatch.NONE, database.disk());
    reader =
        new PostgresStorage.SessionReader(
            session, new Tx(session, statements), storeTx, database.disk());
  }

  /** An executor whose tasks hold the session's lock. Tasks after its shutdown are dropped. */
  public ExecutorService newReadExecutor() {
    return new ThreadPoolExecutor(
        1,
        1,
        0,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(),
        Thread.ofPlatform().daemon().name("warm-up-reader").factory(),
        new ThreadPoolExecutor.DiscardPolicy()) {
      @Override
      public void execute(Runnable read) {
        super.execute(() -> {
          synchronized (journal) {
            read.run();
          }
        });
      }
    };
  }

  @Override
  public Journal journal(long epoch) {
    return this;
  }

  @Override
  public Reader reader(long epoch) {
    return reader;
  }

  @Override
  public Snapshot snapshot() {
    throw new UnsupportedOperationException("a warm-up starts empty");
  }

  @Override
  public void write(Commit commit) throws SQLException {
    synchronized (journal) {
      journal.write(commit);
    }
  }

  @Override
  public long commitUnderWay() {
    return journal.commitUnderWay();
  }

  @Override
  public void close() {
    journal.close();
  }
}
