package dev.queencell.broker.move;

import dev.queencell.broker.move.CopyHead.Part;
import dev.queencell.broker.store.HistoryTiers;
import dev.queencell.broker.store.Ring;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A table with rows of tenants. The tables are read from PostgreSQL's catalog, so that a move
 * carries a new table or column by itself, and refuses a table whose rows it can't assign to a
 * tenant.
 *
 * @param types of the columns, in their order
 */
record TenantTable(String name, List<String> columns, List<String> types) {
  static final Statements SQL = Statements.beside(TenantTable.class);

  /** The tables whose {@code id} each cell counts by itself. */
  static final List<String> NUMBERED = List.of("queues", "partitions", "groups");

  /** The cell's own tables, and those that each cell derives from the tenants' rows. */
  private static final Set<String> STAYING =
      Set.of(
          "flyway_schema_history",
          "owner",
          "checkpoints",
          "clock",
          "buckets",
          "maintenance",
          "cell_minutes",
          "reclaims",
          "queue_reclaims",
          "group_reclaims",
          "cursor_log",
          "entry_marks",
          "safe_time",
          "tenant_moves",
          "absent_tenants",
          "saved_queues",
          "transaction_keys",
          "key_marks",
          "dead_letter_sums",
          "dead_letter_changes");

  /** The tables that move; the logs come behind the partitions whose numbers they need. */
  static List<TenantTable> all(Tx tx) throws SQLException {
    return tx.list("tables/all", TenantTable.class).stream()
        .filter(table -> !STAYING.contains(table.name))
        .sorted(Comparator.comparing(TenantTable::isLog))
        .toList();
  }

  static HttpProblem refusal(String why) {
    return new HttpProblem(409, why, "move_refused");
  }

  String columnList() {
    return String.join(", ", columns);
  }

  /** Whether rows are only appended to a partition, and never change. */
  boolean isLog() {
    return name.equals("segments") || name.equals("transaction_hashes");
  }

  boolean isHistory() {
    return HistoryTiers.ADDING.containsKey(name);
  }

  boolean isIn(Part part) {
    return switch (part) {
      case AHEAD -> isLog() || name.equals("partitions");
      case REST -> !isHistory();
      case HISTORY -> isHistory() || name.equals("queues");
      case WHOLE -> true;
    };
  }

  /** The statement that sends the rows of the session's tenant; of a log, those of its span. */
  String copyOut() {
    if (!isLog()) {
      return SQL.named("copy/out").formatted(name, shifted(), condition());
    }
    var rows = name.equals("segments") ? "tables/new_segments" : "tables/new_transaction_hashes";
    // The target truncates its table slots at other times.
    var values =
        columns.stream().map(one -> one.equals("bucket") ? Ring.KEPT + "::smallint" : shifted(one));
    return SQL.named("copy/out_of_log")
        .formatted(values.collect(Collectors.joining(", ")), SQL.named(rows));
  }

  /** The SQL values of a row whose broker times are moved by the session's shifts. */
  String shifted() {
    return columns.stream().map(this::shifted).collect(Collectors.joining(", "));
  }

  private String shifted(String column) {
    return TimeColumns.shifted(name, column);
  }

  boolean namesTenant() {
    return columns.contains("tenant");
  }

  /** Whether a leaving tenant's rows are deleted at once; the others go behind their queues. */
  boolean isDeletedAtOnce() {
    return !NUMBERED.contains(name) && (namesTenant() || columns.contains("queue_id"));
  }

  /** The SQL condition for the rows of the session's tenant. */
  String condition() {
    if (namesTenant()) {
      return SQL.named("tables/by_tenant");
    }
    if (columns.contains("queue_id")) {
      return SQL.named("tables/by_queue");
    }
    if (columns.contains("partition_id")) {
      return SQL.named("tables/by_partition");
    }
    throw refusal("a move can't tell whose rows the table queen.%s holds".formatted(name));
  }

  /** The SQL values of an arriving row, with this cell's numbers. */
  String renumbered() {
    return columns.stream().map(this::renumbered).collect(Collectors.joining(", "));
  }

  private String renumbered(String column) {
    var number = SQL.named("copy/new_number");
    return switch (column) {
      case "id" -> NUMBERED.contains(name) ? number.formatted(name, column) : column;
      case "queue_id" -> number.formatted("queues", column);
      case "group_id" -> number.formatted("groups", column);
      case "partition_id" ->
          types.get(columns.indexOf(column)).equals("uuid")
              ? SQL.named("copy/new_uuid")
              : number.formatted("partitions", column);
      default -> column;
    };
  }
}
