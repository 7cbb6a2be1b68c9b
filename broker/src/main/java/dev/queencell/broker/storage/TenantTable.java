package dev.queencell.broker.storage;

import dev.queencell.platform.series.Tier;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * Describes a database table that holds tenants' rows, and how to select one tenant's. The
 * descriptions come from PostgreSQL's catalog, so moving a tenant to another database, deleting it,
 * and the test of tenant isolation cover a new table or column without further code.
 *
 * @param types of the columns, in their order
 */
public record TenantTable(String name, List<String> columns, List<String> types) {
  private static final Statements SQL = Statements.beside(TenantTable.class);

  /** The cell's own tables, and those that triggers maintain. */
  private static final Set<String> OF_THE_CELL =
      Set.of(
          "flyway_schema_history",
          "owner",
          "checkpoints",
          "clock",
          "buckets",
          "maintenance",
          "cell_minutes",
          "disk_usage",
          "reclaims",
          "queue_reclaims",
          "group_reclaims",
          "tenant_reclaims",
          "cursor_log",
          "entry_marks",
          "safe_time",
          "tenant_moves",
          "dead_letter_sums",
          "dead_letter_changes");

  /** The tables that each cell derives from a tenant's other rows: deleted, but never moved. */
  private static final Set<String> DERIVED =
      Set.of("absent_tenants", "saved_queues", "transaction_keys", "key_marks");

  /** The order in which history is folded, so that no count escapes a pass over the tables. */
  private static final List<String> FINE_TO_COARSE =
      HistoryTiers.ALL.stream().map(Tier::table).toList();

  /** Which column links a table's rows to a tenant: the tenant's id, a queue's or a partition's. */
  public enum Owner {
    TENANT,
    QUEUE,
    PARTITION,
    /** The table has no such column. Moves refuse it, and deletions skip it. */
    UNKNOWN
  }

  /** All tenant tables by name, with the history tables last. */
  public static List<TenantTable> all(Connection session) throws SQLException {
    return new Tx(session, SQL)
        .list("catalog/all", TenantTable.class).stream()
            .filter(table -> !OF_THE_CELL.contains(table.name))
            .sorted(Comparator.comparingInt(table -> FINE_TO_COARSE.indexOf("queen." + table.name)))
            .toList();
  }

  public Owner owner() {
    if (has("tenant")) {
      return Owner.TENANT;
    }
    if (has("queue_id")) {
      return Owner.QUEUE;
    }
    return has("partition_id") ? Owner.PARTITION : Owner.UNKNOWN;
  }

  public boolean has(String column) {
    return columns.contains(column);
  }

  public boolean is(String table) {
    return name.equals(table);
  }

  public boolean isDerived() {
    return DERIVED.contains(name);
  }

  /** Whether rows are only appended to a partition, in the slots of a {@link Ring}. */
  public boolean isLog() {
    return Arrays.stream(Ring.Kind.values()).anyMatch(kind -> kind.tables().contains(name));
  }

  public boolean isHistory() {
    return HistoryTiers.ADDING.containsKey(name);
  }

  /**
   * The SQL condition for the rows {@code t} of the tenant in the session's setting {@code
   * queen.tenant}. A tenant may have millions of partitions, so rows that belong to partitions are
   * selected by the array in {@code queen.partitions} instead.
   */
  public String condition() {
    return switch (owner()) {
      case TENANT -> SQL.named("catalog/by_tenant");
      case QUEUE -> SQL.named("catalog/by_queue");
      case PARTITION -> SQL.named("catalog/by_partition");
      case UNKNOWN ->
          throw new IllegalStateException("no column of queen.%s names an owner".formatted(name));
    };
  }
}
