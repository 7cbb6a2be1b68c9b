package dev.queencell.broker.storage;

import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Runs statements that find their rows by an index, and adds up the most that they can have cost.
 * Elapsed time alone would charge a tenant for the wait that its neighbours cause. Not thread-safe.
 */
public final class Lookup extends Tx {
  private static final long STATEMENT_NANOS = 500_000;
  private static final long ROW_NANOS = 30_000;

  private static final long BYTE_NANOS = 5;

  private long costNanosMax;
  private boolean hasScanned;

  Lookup(Connection session, Statements statements) {
    super(session, statements);
  }

  @Override
  public void visit(String statement, Visitor visitor, Object... parameters) throws SQLException {
    costNanosMax += STATEMENT_NANOS;
    super.visit(
        statement,
        row -> {
          addProbes(1);
          visitor.visit(row);
        },
        parameters);
  }

  /** Counts steps in an index that may return no row. */
  public void addProbes(long probes) {
    costNanosMax += probes * ROW_NANOS;
  }

  /** Counts the uncompressed bytes of large values. */
  public void addBytes(long bytes) {
    costNanosMax += bytes * BYTE_NANOS;
  }

  /** Lifts the bound, because a statement has passed over an unknown number of rows. */
  public void markAsScan() {
    hasScanned = true;
  }

  long costNanosMax() {
    return hasScanned ? Long.MAX_VALUE : costNanosMax;
  }
}
