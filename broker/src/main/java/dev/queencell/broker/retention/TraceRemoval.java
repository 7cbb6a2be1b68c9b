package dev.queencell.broker.retention;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.writer.RetentionCalls;
import dev.queencell.broker.writer.Term;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;

/**
 * Deletes traces beside the writer, in steps of bounded rows and bytes: those whose retention has
 * ended, and those of a tenant that goes. Used by one thread, on a fenced session.
 */
public final class TraceRemoval {
  private static final Statements SQL = Statements.beside(TraceRemoval.class);
  private static final int STEP_ROWS = 500;
  private static final long STEP_BYTES = 4L * 1024 * 1024;

  /** Steps that one call for a tenant takes, so that it is answered within seconds. */
  private static final int TENANT_STEPS_MAX = 20;

  private final Term term;
  private final Tx tx;

  TraceRemoval(Term term, Connection session) {
    this.term = term;
    this.tx = new Tx(session, SQL);
  }

  /** Deletes some of a tenant's traces; true when none is left. */
  public static boolean ofTenant(Term term, UUID tenant) {
    if (term.totals(tenant).traceBytes() == 0) {
      return true;
    }
    try (var session = Retention.enter(term)) {
      var removal = new TraceRemoval(term, session);
      for (int step = 0; step < TENANT_STEPS_MAX; step++) {
        if (!removal.remove("traces/of_tenant", tenant, 0)) {
          return true;
        }
      }
      return false;
    } catch (SQLException e) {
      throw new EngineUnavailableException("traces could not be deleted: " + e.getMessage(), null);
    }
  }

  /** Deletes some traces that have been kept for so many days; false when there were none. */
  boolean expire(int days) throws SQLException {
    var tenant = tx.one("traces/oldest_tenant", UUID.class, days);
    return tenant.isPresent() && remove("traces/expired", tenant.get(), days);
  }

  private boolean remove(String which, UUID tenant, int days) throws SQLException {
    long bytes =
        tx.onTables(SQL.named(which)).number("traces/remove", tenant, STEP_ROWS, STEP_BYTES, days);
    new RetentionCalls(term).tracesDeleted(tenant, bytes);
    if (term.totals(tenant).traceBytes() == 0) {
      tx.change("traces/forget_sum", tenant);
    }
    return bytes > 0;
  }
}
