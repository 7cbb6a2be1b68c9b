package dev.queencell.proxy.edge;

import dev.queencell.broker.storage.TenantTable;
import dev.queencell.proxy.TenantState;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;

/** Reads all rows of a tenant in a broker's database, but for those that time alone changes. */
final class TenantRows {
  private final TestDatabase database;
  private final String query;

  TenantRows(TestDatabase database) throws SQLException {
    this.database = database;
    try (var session = database.connect()) {
      query =
          TenantTable.all(session).stream()
              .filter(table -> !table.isHistory() && !table.isDerived())
              .map(TenantRows::select)
              .collect(Collectors.joining(" UNION ALL ", "", " ORDER BY 1, 2"));
    }
  }

  /** The tenant's rows once the cursor log is empty, so that no checkpoint changes them later. */
  List<String> checkpointed(TenantState.Tenant tenant) {
    Await.until(
        "the cursor log is empty",
        () -> database.rows("SELECT stamp FROM queen.cursor_log").isEmpty());
    return of(tenant);
  }

  List<String> of(TenantState.Tenant tenant) {
    // The conditions of the tables read these settings.
    database.rows(
        """
        SELECT set_config('queen.tenant', '%1$s', false), set_config('queen.partitions', ARRAY(
          SELECT p.id FROM queen.partitions p JOIN queen.queues q ON q.id = p.queue_id WHERE tenant = '%1$s')::text, false)\
        """
            .formatted(tenant.brokerTenantUuid()));
    return database.rows(query);
  }

  /** A checkpoint changes the other columns of a partition by itself. */
  private static String select(TenantTable table) {
    var row = table.is("partitions") ? "(id, queue_id, name, first_offset)" : "t";
    return "SELECT '%1$s', %2$s::text FROM queen.%1$s t WHERE %3$s"
        .formatted(table.name(), row, table.condition());
  }
}
