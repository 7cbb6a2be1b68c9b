package dev.queencell.broker.store;

import dev.queencell.http.Interrupts;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * A few sessions for reads that people ask for: they run on the request's own thread, beside the
 * writer, and at most {@link #SESSIONS_MAX} at a time, so that they can neither hold the writer up
 * nor take PostgreSQL away from it. Every read has a time limit. Sessions are opened when they are
 * first needed and kept. Thread-safe.
 */
public final class ReadSessions implements AutoCloseable {
  /** Reads at one time. */
  public static final int SESSIONS_MAX = 4;

  /** How long a read may wait for its turn. */
  private static final long TURN_MS_MAX = 10_000;

  /** A little above the time limit of a statement. */
  private static final int SILENCE_SECONDS_MAX = 15;

  private static final String SESSION_SETTINGS =
      "SET statement_timeout = '10s'; SET jit = off; SET plan_cache_mode = force_custom_plan; SET"
          + " default_transaction_read_only = on";

  private final Database database;
  private final Semaphore turns = new Semaphore(SESSIONS_MAX, true);
  private final Deque<Connection> idle = new ArrayDeque<>();
  private boolean closed;

  /** A read on a session. */
  @FunctionalInterface
  public interface Reading<T> {
    T read(Connection session) throws SQLException;
  }

  public ReadSessions(Database database) {
    this.database = database;
  }

  /**
   * Reads on a session of its own; each statement sees its own snapshot.
   *
   * @throws SQLException also when no session becomes free in time
   */
  public <T> T read(Reading<T> reading) throws SQLException {
    if (!Interrupts.await(() -> turns.tryAcquire(TURN_MS_MAX, TimeUnit.MILLISECONDS))) {
      throw new SQLException("no session for a read became free in time", "53300");
    }
    try {
      var kept = kept();
      if (kept != null) {
        try {
          return read(kept, reading);
        } catch (SQLException e) {
          if (!Database.sessionLost(e)) {
            throw e;
          }
          // It was lost while it was idle, or PostgreSQL is away: a new one will tell.
        }
      }
      var session = database.open("read", SILENCE_SECONDS_MAX);
      return read(Database.withSettings(session, SESSION_SETTINGS), reading);
    } finally {
      turns.release();
    }
  }

  private <T> T read(Connection session, Reading<T> reading) throws SQLException {
    boolean sound = false;
    try {
      var found = reading.read(session);
      sound = true;
      return found;
    } catch (SQLException e) {
      sound = !Database.sessionLost(e);
      throw e;
    } finally {
      if (!sound || !keep(session)) {
        session.close();
      }
    }
  }

  private synchronized Connection kept() {
    return idle.poll();
  }

  private synchronized boolean keep(Connection session) {
    return !closed && idle.offerFirst(session);
  }

  /** Sessions that wait for a reader. */
  public synchronized int idle() {
    return idle.size();
  }

  /** Sessions that are open. */
  public int sessions() {
    return idle() + SESSIONS_MAX - turns.availablePermits();
  }

  @Override
  public synchronized void close() {
    closed = true;
    idle.forEach(Database::close);
    idle.clear();
  }
}
