package dev.queencell.measure.sample;

import dev.queencell.measure.file.CsvFile;
import dev.queencell.platform.Resources;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Measures the cost of each SQL statement during a benchmark run: takes two snapshots of {@code
 * pg_stat_statements}, where it is loaded, and writes the difference between them. Not thread-safe.
 */
record StatementTotals(Map<String, Map<String, Object>> before) {
  private static final String QUERY = Resources.text(Postgres.class, "statements.sql");
  private static final String HAS_VIEW = Resources.text(Postgres.class, "has-statements.sql");
  private static final List<String> NUMBERS =
      List.of("calls", "rows", "execMicros", "walBytes", "blocksHit", "blocksRead");

  /** The view is there but the server was started without the library. */
  private static final String NOT_LOADED = "55000";

  /** Takes the first snapshot; nothing where the extension is not installed. */
  static Optional<StatementTotals> begin(Postgres postgres) throws SQLException {
    if (postgres.inside(HAS_VIEW).isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(new StatementTotals(snapshot(postgres)));
    } catch (SQLException e) {
      if (NOT_LOADED.equals(e.getSQLState())) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Takes the second snapshot and writes the differences, the costliest statement first. */
  void end(Postgres postgres, Path file) throws SQLException, IOException {
    var rows = new ArrayList<Map<String, Object>>();
    snapshot(postgres).forEach((id, after) -> rows.add(increase(before.get(id), after)));
    rows.removeIf(row -> (long) row.get("calls") == 0);
    rows.sort(Comparator.comparing(row -> (Long) row.get("execMicros"), Comparator.reverseOrder()));
    var header = new ArrayList<>(NUMBERS);
    header.addFirst("queryId");
    header.addLast("query");
    try (var out = new CsvFile.Writer(file, header)) {
      for (var row : rows) {
        out.row(row);
      }
    }
  }

  private static Map<String, Object> increase(Map<String, Object> from, Map<String, Object> to) {
    boolean isNew = from == null || (long) to.get("calls") < (long) from.get("calls");
    return isNew ? to : add(to, -1, from);
  }

  /** The statements by their ids. One statement has an entry per user that ran it. */
  private static Map<String, Map<String, Object>> snapshot(Postgres postgres) throws SQLException {
    var statements = new LinkedHashMap<String, Map<String, Object>>();
    for (var row : postgres.inside(QUERY, postgres.database())) {
      // PostgreSQL hides the id of another user's statement, and may have dropped a text.
      row.replaceAll((column, cell) -> Objects.requireNonNullElse(cell, "null"));
      statements.merge((String) row.get("queryId"), row, (one, other) -> add(one, 1, other));
    }
    return statements;
  }

  private static Map<String, Object> add(
      Map<String, Object> to, int sign, Map<String, Object> row) {
    NUMBERS.forEach(name -> to.put(name, (long) to.get(name) + sign * (long) row.get(name)));
    return to;
  }
}
