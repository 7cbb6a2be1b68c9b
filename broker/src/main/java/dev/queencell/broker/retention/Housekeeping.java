package dev.queencell.broker.retention;

import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Keeps the broker's own small tables small: folds the changes of the dead letters' sums, and
 * deletes what moves and former owners have left. Used by retention's thread.
 */
final class Housekeeping {
  private static final Statements SQL = Statements.beside(Housekeeping.class);

  /** A former owner asks for its mark when it settles a commit in doubt, in its next term. */
  private static final int OWNER_MARKS_MAX = 1_000;

  private Housekeeping() {}

  /** Takes one step of a bounded number of rows; false when nothing is left. */
  static boolean step(Connection session, int rowsMax) throws SQLException {
    var tx = new Tx(session, SQL);
    tx.change("housekeeping/entry_marks", OWNER_MARKS_MAX);
    long folded = tx.number("housekeeping/fold_dead_letters", rowsMax);
    int expired = tx.change("housekeeping/former_partitions", rowsMax);
    return folded == rowsMax || expired == rowsMax;
  }
}
