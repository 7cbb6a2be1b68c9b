package dev.queencell.broker.features.move;

import dev.queencell.broker.features.move.CopyHead.Part;
import dev.queencell.broker.storage.Ring;
import dev.queencell.broker.storage.TenantTable;
import dev.queencell.broker.storage.TenantTable.Owner;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Builds the SQL that copies a tenant's rows of one table when it moves to another installation's
 * database, including the conversion of ids and timestamps for the target.
 */
record MovedTable(TenantTable stored) {
  static final Statements SQL = Statements.beside(MovedTable.class);

  /** The tables whose {@code id} each cell allocates by itself. */
  static final List<String> NUMBERED = List.of("queues", "partitions", "groups");

  /**
   * The order in which tables are copied when a tenant moves to another cell. Each stage refers to
   * the ids that the target assigned in earlier stages.
   */
  enum Stage {
    QUEUES,
    GROUPS,
    PARTITIONS,
    UNDER_PARTITIONS,
    OTHERS;

    List<MovedTable> of(List<MovedTable> tables) {
      return tables.stream().filter(table -> table.stage() == this).toList();
    }
  }

  /** The tables that a part of a move has rows of. */
  static List<MovedTable> in(Part part, Connection session) throws SQLException {
    var tables = TenantTable.all(session);
    for (var table : tables) {
      if (table.owner() == Owner.UNKNOWN) {
        throw refusal(
            "a move can't determine which tenant owns the rows of queen.%s"
                .formatted(table.name()));
      }
    }
    var moved = tables.stream().filter(table -> !table.isDerived()).map(MovedTable::new);
    return moved.filter(table -> table.isIn(part)).toList();
  }

  static HttpProblem refusal(String why) {
    return new HttpProblem(409, why, "move_refused");
  }

  String name() {
    return stored.name();
  }

  Stage stage() {
    return switch (name()) {
      case "queues" -> Stage.QUEUES;
      case "groups" -> Stage.GROUPS;
      case "partitions" -> Stage.PARTITIONS;
      default -> stored.owner() == Owner.PARTITION ? Stage.UNDER_PARTITIONS : Stage.OTHERS;
    };
  }

  String columnList() {
    return String.join(", ", stored.columns());
  }

  private boolean isIn(Part part) {
    return switch (part) {
      case AHEAD -> stored.isLog() || stored.is("partitions");
      case REST -> !stored.isHistory();
      case HISTORY -> stored.isHistory() || stored.is("queues");
      case WHOLE -> true;
    };
  }

  /** The COPY of the session's tenant or page of partitions; for a log table, of its time range. */
  String copyOut() {
    if (!stored.isLog()) {
      var rows = stage() == Stage.PARTITIONS ? SQL.named("tables/of_page") : stored.condition();
      return SQL.named("copy/out").formatted(name(), shifted(), rows);
    }
    var rows = stored.is("segments") ? "tables/new_segments" : "tables/new_transaction_hashes";
    // The target truncates its table slots at other times.
    var values =
        stored.columns().stream()
            .map(one -> one.equals("bucket") ? Ring.KEPT + "::smallint" : shifted(one));
    return SQL.named("copy/out_of_log")
        .formatted(values.collect(Collectors.joining(", ")), SQL.named(rows));
  }

  /** The SQL values of a row whose broker times are moved by the session's shifts. */
  String shifted() {
    return stored.columns().stream().map(this::shifted).collect(Collectors.joining(", "));
  }

  private String shifted(String column) {
    return TimeColumns.shifted(name(), column);
  }

  /** The SQL values of an arriving row, with this cell's ids and the session's tenant. */
  String renumbered() {
    return stored.columns().stream().map(this::renumbered).collect(Collectors.joining(", "));
  }

  private String renumbered(String column) {
    var number = SQL.named("copy/new_number");
    return switch (column) {
      case "id" -> NUMBERED.contains(name()) ? number.formatted(name(), column) : column;
      case "tenant" -> SQL.named("copy/new_tenant");
      case "queue_id" -> number.formatted("queues", column);
      case "group_id" -> number.formatted("groups", column);
      case "partition_id" ->
          stored.types().get(stored.columns().indexOf(column)).equals("uuid")
              ? SQL.named("copy/new_uuid")
              : number.formatted("partitions", column);
      default -> column;
    };
  }
}
