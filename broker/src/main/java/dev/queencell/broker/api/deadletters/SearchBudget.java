package dev.queencell.broker.api.deadletters;

import dev.queencell.broker.storage.SqlFunction;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;

/**
 * The time that one request may spend on finding dead letters. A search of their errors reads them
 * in windows, each in a fair turn of its own. A request that runs out of time is refused, since a
 * short result would pass for the whole. Used by one thread.
 */
final class SearchBudget {
  /** The dead letters whose errors one statement searches. */
  static final int WINDOW_LETTERS = 500;

  private static final Statements SQL = Statements.beside(SearchBudget.class);
  private static final long NANOS_MAX = 5_000_000_000L;

  /** The SQLSTATE of a statement that has timed out. */
  private static final String QUERY_CANCELED = "57014";

  private final WriterCalls calls;
  private final long deadlineNanos;

  SearchBudget(WriterCalls calls) {
    this.calls = calls;
    // A wait for a term is not the search's time.
    deadlineNanos = calls.term().clock.nanoTime() + NANOS_MAX;
  }

  /**
   * @throws HttpProblem 400 when the statement times out
   */
  <T> T read(SqlFunction<Tx, T> query) {
    try {
      return calls.read(SQL, query);
    } catch (IllegalStateException e) {
      boolean timedOut =
          e.getCause() instanceof SQLException cause && QUERY_CANCELED.equals(cause.getSQLState());
      throw timedOut ? tooBroad() : e;
    }
  }

  /**
   * @throws HttpProblem 400 when no time is left for another window
   */
  void requireMore() {
    if (calls.clock.nanoTime() - deadlineNanos >= 0) {
      throw tooBroad();
    }
  }

  private static HttpProblem tooBroad() {
    return new HttpProblem(
        400,
        "there are too many dead letters to search, and nothing was done; narrow a list with from,"
            + " to or signature, and a replay with before or signature",
        "search_too_broad");
  }
}
