package dev.queencell.broker.storage;

import dev.queencell.broker.share.Payer;
import dev.queencell.broker.share.Shares;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A small pool of read-only database connections for API requests. A read runs on the request's own
 * thread, independently of the writer. Tenants share the connections fairly, and every read has a
 * timeout, so reads can neither block the writer nor starve it of PostgreSQL. Connections are
 * opened on demand and kept. Thread-safe.
 */
public final class ReadSessions implements AutoCloseable {

  /** How long a read may wait for its permit. */
  private static final long PERMIT_WAIT_MS_MAX = 10_000;

  /** Slightly above the statement timeout. */
  private static final int SILENCE_SECONDS_MAX = 15;

  /**
   * Among many small tenants the planner takes a large one for small too. Unless it is forced to
   * scan in index order, it would then read and sort a whole backlog for one page.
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
   * Reads under a permit of the {@link Payer}; each statement sees its own snapshot. Split long
   * work into several reads.
   *
   * @throws HttpProblem 429 when no permit is granted in time
   */
  public <T> T read(SqlFunction<Connection, T> reading) throws SQLException {
    var permit = shares.sessions.take(Payer.tenant(), PERMIT_WAIT_MS_MAX);
    try {
      return readAtOnce(reading);
    } finally {
      permit.end();
    }
  }

  /** The same, but the tenant is charged no more than the {@link Lookup} has counted. */
  public <T> T lookUp(Statements statements, SqlFunction<Lookup, T> query) throws SQLException {
    record Counted<T>(T value, long costNanosMax) {}
    var permit = shares.sessions.take(Payer.tenant(), PERMIT_WAIT_MS_MAX);
    Counted<T> found = null;
    try {
      found =
          readAtOnce(session -> {
            var lookup = new Lookup(session, statements);
            return new Counted<>(query.apply(lookup), lookup.costNanosMax());
          });
      return found.value;
    } finally {
      permit.endAtMost(found == null ? Long.MAX_VALUE : found.costNanosMax);
    }
  }

  /** Reads without a permit, on an extra session if needed; for the broker's few own threads. */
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
          // The session was lost while idle, or PostgreSQL is down; a new session shows which.
        }
      }
      var session = database.open("read", SILENCE_SECONDS_MAX);
      return read(Database.withSettings(session, SESSION_SETTINGS), reading);
    } finally {
      busy.decrementAndGet();
    }
  }

  private <T> T read(Connection session, SqlFunction<Connection, T> reading) throws SQLException {
    boolean isUsable = false;
    try {
      var found = reading.apply(session);
      isUsable = true;
      return found;
    } catch (SQLException e) {
      isUsable = !Database.sessionLost(e);
      throw e;
    } finally {
      if (!isUsable || !keep(session)) {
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

  /** The number of idle sessions. */
  public synchronized int idle() {
    return idle.size();
  }

  /** The number of open sessions. */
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
