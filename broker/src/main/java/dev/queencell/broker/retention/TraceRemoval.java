package dev.queencell.broker.retention;

import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.calls.RetentionCalls;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;

/**
 * Deletes traces (events that clients attach to messages) whose retention has ended, in steps of
 * bounded rows and bytes, outside the broker's writer thread. Used by one thread, on a session that
 * ends if another broker takes over.
 */
record TraceRemoval(Term term, Connection session) {
  private static final Statements SQL = Statements.beside(TraceRemoval.class);
  private static final int STEP_ROWS = 500;
  private static final long STEP_BYTES = 4L * 1024 * 1024;

  /** Deletes some traces that are older than {@code days}; false when there were none. */
  boolean expire(int days) throws SQLException {
    var tx = new Tx(session, SQL);
    var tenant = tx.one("traces/oldest_tenant", UUID.class, days).orElse(null);
    if (tenant == null) {
      return false;
    }
    long bytes = tx.number("traces/remove", tenant, STEP_ROWS, STEP_BYTES, days);
    new RetentionCalls(term).tracesDeleted(tenant, bytes);
    if (term.totals(tenant).traceBytes() == 0) {
      tx.change("traces/forget_sum", tenant);
    }
    return bytes > 0;
  }
}
