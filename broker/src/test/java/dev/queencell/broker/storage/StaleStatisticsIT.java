package dev.queencell.broker.storage;

import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.platform.Resources;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that query plans made for empty tables use index lookups, although a sequential scan seems
 * cheaper. PostgreSQL keeps such a plan while the table grows, until the next ANALYZE.
 */
class StaleStatisticsIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final Pattern WHOLE_TABLE =
      Pattern.compile("Seq Scan|Index (Only )?Scan .*\n(?! *Index Cond)");

  /** A name in the schema that is not called as a function. */
  private static final Pattern TABLE = Pattern.compile("queen\\.\\w++(?!\\()");

  @BeforeAll
  static void migrate() throws SQLException {
    BrokerDatabase.sessions(DATABASE).migrate();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "storage/journal/update_cursors",
        "storage/journal/checkpoint_partitions",
        "storage/journal/delete_partitions",
        "storage/journal/write_entries",
        "storage/journal/write_entry_spaces",
        "storage/journal/open_messages",
        "retention/retention_sweep",
        "retention/reclaim_partition_rows cursors",
        "retention/reclaim_partition_rows open_messages",
        "retention/reclaim_partition_rows transaction_hashes_0",
        "retention/reclaim_partition_rows transaction_keys_0"
      })
  void aStatementThatJoinsABatchLooksEachRowUp(String nameAndTable) throws SQLException {
    var words = List.of(nameAndTable.split(" ", 2));
    var text =
        Resources.text("/dev/queencell/broker/" + words.getFirst() + ".sql")
            .replace("%1$s", words.getLast())
            .replaceAll("\\?\\d", "?")
            .replace("%1$d", "0")
            .replaceAll("\n-- name.*", ";")
            .replaceAll("--.*", "");
    try (var session = DATABASE.connect();
        var statement = session.createStatement()) {
      statement.execute(
          "SET enable_hashjoin = off; SET enable_mergejoin = off; SET enable_seqscan = off;"
              + " SET plan_cache_mode = force_generic_plan");
      for (var table : TABLE.matcher(text).results().toList()) {
        statement.execute("ANALYZE " + table.group());
      }
      for (var sql : text.split(";", -1)) {
        var plan = plan(statement, sql);
        assertFalse(WHOLE_TABLE.matcher(plan).find(), plan);
      }
    }
  }

  private static String plan(Statement statement, String sql) throws SQLException {
    var count = new AtomicInteger();
    var numbered =
        Pattern.compile("\\?").matcher(sql).replaceAll(_ -> "\\$" + count.incrementAndGet());
    statement.execute("DEALLOCATE ALL; PREPARE asked AS " + numbered);
    var nulls = String.join(", ", Collections.nCopies(count.get(), "NULL"));
    var plan = new StringBuilder();
    try (var lines = statement.executeQuery("EXPLAIN EXECUTE asked(" + nulls + ")")) {
      while (lines.next()) {
        plan.append(lines.getString(1)).append('\n');
      }
    }
    return plan.toString();
  }
}
