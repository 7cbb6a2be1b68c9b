package dev.queencell.broker.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that compacting the dead-letter table frees space, and preserves its generated column and
 * its totals.
 */
class TableCompactionIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final String BYTES = "SELECT pg_relation_size('queen.dead_letters')";

  @Test
  void deadLettersGiveTheirSpaceBackAndKeepTheirCauseAndSum() throws SQLException {
    try (var session = DATABASE.connect();
        var sql = session.createStatement()) {
      sql.execute(
          """
          INSERT INTO queen.dead_letters (id, queue_id, partition_id, group_name, message_offset, message_id,
            transaction_id, payload, error, retry_count)
          SELECT gen_random_uuid(), 1, 1, 'g', n, gen_random_uuid(), '', repeat('x', 1500)::bytea, 'row ' || n, 0
          FROM generate_series(1, 3000) AS n;
          DELETE FROM queen.dead_letters WHERE message_offset <= 2900
          """);
      long before = number(sql, BYTES);
      var tx = new Tx(session, Statements.beside(TableCompaction.class));
      var compaction =
          new TableCompaction(
              tx.one("compaction/tables", TableCompaction.Table.class).orElseThrow());
      while (compaction.step(session)) {
        // The table has pages left to move.
      }
      assertTrue(number(sql, BYTES) < before / 4);
      assertEquals(
          100, number(sql, "SELECT count(*) FROM queen.dead_letters WHERE signature = 'row <n>'"));
      assertEquals(100, number(sql, "SELECT sum(letters) FROM queen.dead_letter_changes"));
    }
  }

  private static long number(Statement sql, String query) throws SQLException {
    try (var row = sql.executeQuery(query)) {
      row.next();
      return row.getLong(1);
    }
  }
}
