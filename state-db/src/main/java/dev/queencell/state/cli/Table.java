package dev.queencell.state.cli;

import java.util.Arrays;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * Formats JSON objects as a text table with aligned columns. Numbers are right-aligned, and a
 * missing value is a dash.
 */
final class Table {
  private Table() {}

  /**
   * Prints objects, one a line.
   *
   * @param columns names of their fields
   */
  static String of(JsonNode objects, String... columns) {
    var lines = new StringBuilder[objects.size() + 1];
    Arrays.setAll(lines, _ -> new StringBuilder());
    for (var column : columns) {
      var values = objects.valueStream().map(object -> object.path(column)).toList();
      int width =
          values.stream()
              .mapToInt(value -> text(value).length())
              .reduce(column.length(), Math::max);
      boolean numbers = !values.isEmpty() && values.stream().allMatch(JsonNode::isNumber);
      append(lines[0], column, width, numbers);
      for (int i = 0; i < values.size(); i++) {
        append(lines[i + 1], text(values.get(i)), width, values.get(i).isNumber());
      }
    }
    return Arrays.stream(lines)
        .map(line -> line.toString().stripTrailing())
        .collect(Collectors.joining("\n"));
  }

  private static void append(StringBuilder line, String text, int width, boolean right) {
    var blanks = " ".repeat(width - text.length());
    line.append(right ? blanks + text : text + blanks).append("  ");
  }

  private static String text(JsonNode value) {
    if (value.isMissingNode() || value.isNull()) {
      return "-";
    }
    if (value.isArray()) {
      return value.valueStream().map(Table::text).collect(Collectors.joining(","));
    }
    // A tenant's names must not control the operator's terminal.
    return value.isValueNode() ? value.asString().replaceAll("\\p{Cc}", "?") : value.toString();
  }
}
