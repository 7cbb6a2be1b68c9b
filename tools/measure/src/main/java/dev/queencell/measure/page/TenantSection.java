package dev.queencell.measure.page;

import dev.queencell.measure.figure.Unit;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * The section of a report on a multi-tenant benchmark: how many tenants fit, or how noisy
 * neighbours affect others.
 *
 * @param answers the conclusions at the top of the page
 * @param notes the sentences below the tables
 */
record TenantSection(
    String title, List<String> answers, List<Table<JsonNode>> tables, List<String> notes) {
  /** From {@code capacity.json}. */
  static TenantSection ofCapacity(JsonNode document) {
    return new TenantSection(
        "How many tenants fit",
        document.path("answers").valueStream().map(one -> one.path("text").asString("")).toList(),
        Stream.of(document.path("costTable"), document.path("stepTable"))
            .filter(rows -> !rows.isEmpty())
            .map(TenantSection::table)
            .toList(),
        document.path("advice").valueStream().map(line -> line.asString("")).toList());
  }

  /** From {@code neighbours.json}. */
  static TenantSection ofNeighbours(JsonNode document) {
    var table =
        Table.of(document.path("kinds").valueStream().toList())
            .text("neighbour", kind -> kind.path("name").asString(""))
            .text("what it does", kind -> kind.path("does").asString(""))
            .number("p50", Unit.MS, kind -> kind.path("p50Ms").doubleValue(Double.NaN))
            .number("worst p99", Unit.MS, kind -> kind.path("worstP99Ms").doubleValue(Double.NaN))
            .number(
                "slowest new connection",
                Unit.MS,
                kind -> kind.path("worstNewConnectionMs").doubleValue(Double.NaN))
            .text("result", TenantSection::result);
    var verdict = document.path("verdict").asString("");
    var cutShort = document.path("partial").asBoolean(false) ? " (cut short)" : "";
    return new TenantSection(
        "Quiet tenants beside heavy ones", List.of(verdict + cutShort), List.of(table), List.of());
  }

  private static String result(JsonNode kind) {
    if (kind.hasNonNull("problem")) {
      return "? not tried: " + kind.path("problem").asString("");
    }
    var errors =
        kind.path("errors").properties().stream()
            .map(error -> ", " + error.getValue() + " × " + error.getKey())
            .collect(Collectors.joining());
    return kind.path("passes").asBoolean(false) ? "✓ not hurt" : "✗ hurt" + errors;
  }

  /** A table of texts whose first row is its heading. */
  private static Table<JsonNode> table(JsonNode rows) {
    var table = Table.of(rows.valueStream().skip(1).toList());
    for (int i = 0; i < rows.path(0).size(); i++) {
      int column = i;
      var name = rows.path(0).path(column).asString("");
      if (column == 0 || name.equals("result")) {
        table.text(name, row -> row.path(column).asString(""));
      } else {
        table.number(name, row -> row.path(column).asString(""));
      }
    }
    return table;
  }
}
