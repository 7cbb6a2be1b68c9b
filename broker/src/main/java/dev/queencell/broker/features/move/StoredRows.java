package dev.queencell.broker.features.move;

import static dev.queencell.broker.features.move.MovedTable.SQL;

import dev.queencell.broker.storage.TenantTable;
import dev.queencell.broker.storage.TenantTable.Owner;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.calls.RetentionCalls;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Checks whether one tenant has rows in the database, and deletes them, except its queues, groups,
 * partitions and the partitions' contents. A setting of the database session selects the tenant.
 */
record StoredRows(Connection session, MovePace pace) {
  boolean exist() throws SQLException {
    for (var table : TenantTable.all(session)) {
      if (table.owner() == Owner.TENANT
          && !table.isDerived()
          && on(table).number("tables/has_rows") > 0) {
        return true;
      }
    }
    return false;
  }

  /**
   * Deletes the rows of a locked tenant, a bounded number in each statement. Queues are left to the
   * writer, and their groups and partitions to retention.
   *
   * @return false if the time ran out first
   */
  boolean delete(Predicate<TenantTable> wanted, BooleanSupplier isTimeUp) throws SQLException {
    for (var table : TenantTable.all(session)) {
      boolean goesNow =
          wanted.test(table)
              && !MovedTable.NUMBERED.contains(table.name())
              && (table.owner() == Owner.TENANT || table.owner() == Owner.QUEUE);
      while (goesNow && on(table).change("tables/delete_rows") > 0) {
        pace.throttle();
        if (isTimeUp.getAsBoolean()) {
          return false;
        }
      }
    }
    return true;
  }

  /** Has retention delete the rows under the deleted queues from all table slots. */
  void leaveRestToRetention(Term term) throws SQLException {
    new Tx(session, SQL).change("tables/leave_to_retention");
    new RetentionCalls(term).orphanedRowsRemain();
  }

  private Tx on(TenantTable table) {
    return new Tx(session, SQL).onTables(table.name(), table.condition());
  }
}
