package dev.queencell.broker.features.move;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.platform.sql.Tx;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the SQL by which {@link TenantImport} preserves the ids that partitions had before a move.
 * It runs on one staged page, because a whole move needs over 100,000 partitions to reach the limit
 * on those ids.
 */
class FormerIdsIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private final UUID tenant = UUID.randomUUID();
  private final UUID neighbour = UUID.randomUUID();

  @Test
  void beyondTheLimitOnlyPagedOutPartitionsLoseTheirFormerIds() throws SQLException {
    importPage(neighbour, 1, /* keepsAllIds= */ true);
    importPage(tenant, 2, /* keepsAllIds= */ false);

    assertEquals(List.of("01 is 11", "02 is 12", "03 is 13"), formerIds(neighbour));
    assertEquals(List.of("01 is 21", "03 is 23"), formerIds(tenant));
  }

  /** Imports three partitions without leases, of which the second is paged out. */
  private static void importPage(UUID owner, long move, boolean keepsAllIds) throws SQLException {
    try (var session = DATABASE.connect();
        var statement = session.createStatement()) {
      session.setAutoCommit(false);
      var tx = new Tx(session, MovedTable.SQL);
      tx.change("moves/name_tenant", owner.toString());
      tx.change("copy/begin");
      tx.onTables("partitions", "id, queue_id, paged_epoch").change("copy/stage");
      statement.execute("INSERT INTO new_queues VALUES (7, %d)".formatted(move));
      statement.execute("INSERT INTO in_partitions VALUES (1, 7, NULL), (2, 7, 0), (3, 7, NULL)");
      tx.change("copy/place", move, move * 0x10);
      tx.change("copy/keep_former_ids", keepsAllIds);
      session.commit();
    }
  }

  /** The last two hexadecimal digits of each former id, and of the id that replaces it. */
  private static List<String> formerIds(UUID owner) {
    return DATABASE.rows(
        """
        SELECT right(former_id::text, 2) || ' is ' || right(partition_id::text, 2)
        FROM queen.former_partitions WHERE tenant = '%s' ORDER BY former_id
        """
            .formatted(owner));
  }
}
