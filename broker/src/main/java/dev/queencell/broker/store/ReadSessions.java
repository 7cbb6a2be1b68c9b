package dev.queencell.broker.store;

import dev.queencell.broker.share.Payer;
import dev.queencell.broker.share.Shares;
import dev.queencell.platform.HttpProblem;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A few sessions for the reads of requests: they run on the request's own thread, beside the
 * writer, and tenants take turns at them, so that they can neither hold the writer up nor take
 * PostgreSQL away from it. Every read has a time limit. Sessions are opened when they are first
 * needed and kept. Thread-safe.
 */
public final class ReadSessions implements AutoCloseable {

  /** How long a read may wait for its turn. */
  private static final long TURN_MS_MAX = 10_000;

  /** A little above the time limit of a statement. */
  private static final int SILENCE_SECONDS_MAX = 15;

  /**
   * Among many small tenants the planner takes a large one for small too. With other scans than
   * those in an index's order it would then read and sort a whole backlog for one page.
   */
  private static final String SESSION_SETTINGS =
      "SET statement_timeout = '10s'; SET jit = off; SET plan_cache_mode = force_custom_plan;"
          + " SET enable_seqscan = off; SET enable_bitmapscan = off;"
          + " SET default_transaction_read_only = on";

  private final Database database;
  private final Shares shares;
  private final AtomicInteger busy = new AtomicInteger();
  private final Deque<Connection> idle = new ArrayDeque<>();
  private boolean closed;

  public ReadSessions(Database database, Shares shares) {
    this.database = database;
    this.shares = shares;
  }

  public Shares shares() {
    return shares;
  }

  /**
   * Reads in a turn of the {@link Payer}; each statement sees its own snapshot. Long work is
   * several such reads.
   *
   * @throws HttpProblem 429 when no turn comes in time
   */
  public <T> T read(SqlFunction<Connection, T> reading) throws SQLException {
    var turn = shares.sessions.take(Payer.tenant(), TURN_MS_MAX);
    try {
      return readAtOnce(reading);
    } finally {
      turn.end();
    }
  }

  /** Reads without a turn, on one more session if need be; for the broker's own few threads. */
  public <T> T readAtOnce(SqlFunction<Connection, T> reading) throws SQLException {
    busy.incrementAndGet();
    try {
      var kept = kept();
      if (kept != null) {
        try {
          return read(kept, reading);
        } catch (SQLException e) {
          if (!Database.sessionLost(e)) {
            throw e;
          }
          // The session was lost while idle, or PostgreSQL is away; a new session shows which.
        }
      }
      var session = database.open("read", SILENCE_SECONDS_MAX);
      return read(Database.withSettings(session, SESSION_SETTINGS), reading);
    } finally {
      busy.decrementAndGet();
    }
  }

  private <T> T read(Connection session, SqlFunction<Connection, T> reading) throws SQLException {
    boolean sound = false;
    try {
      var found = reading.apply(session);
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
    return idle() + busy.get();
  }

  @Override
  public synchronized void close() {
    closed = true;
    idle.forEach(Database::close);
    idle.clear();
  }
}
