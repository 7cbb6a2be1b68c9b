package dev.queencell.platform;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * A table for a terminal: columns as wide as their widest cell, numbers to the right, no trailing
 * blanks. Names and errors come from tenants, so control characters are printed as blanks. Not
 * thread-safe.
 */
public final class TextTable {
  private static final Pattern NUMBER_OR_NONE = Pattern.compile("[+-]?[0-9][0-9.,]*%?|-?");
  private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

  private final List<List<String>> lines = new ArrayList<>();

  public TextTable(String... header) {
    lines.add(List.of(header));
  }

  /** Some fields of JSON objects, an object a row. */
  public static TextTable of(JsonNode objects, String... fields) {
    var table = new TextTable(fields);
    objects.forEach(object -> table.row(Stream.of(fields).map(object::path).toArray()));
    return table;
  }

  /**
   * Adds a row. Java's null is printed as nothing, and a JSON value that is null or missing as a
   * dash.
   *
   * @throws IllegalArgumentException when the number of cells differs from the header's
   */
  public TextTable row(Object... cells) {
    if (cells.length != lines.getFirst().size()) {
      throw new IllegalArgumentException(
          "row has %d cells, the header %d".formatted(cells.length, lines.getFirst().size()));
    }
    lines.add(Stream.of(cells).map(cell -> printable(text(cell))).toList());
    return this;
  }

  /** The table, each line ended by a line feed. */
  public String render() {
    var texts = lines.stream().map(_ -> new StringBuilder()).toList();
    for (int column = 0; column < lines.getFirst().size(); column++) {
      var cells = column(column);
      int width = cells.stream().mapToInt(TextTable::width).max().orElseThrow();
      var values = cells.subList(1, cells.size());
      boolean isNumeric =
          values.stream().allMatch(NUMBER_OR_NONE.asMatchPredicate())
              && values.stream().anyMatch(value -> !value.isEmpty() && !value.equals("-"));
      for (int i = 0; i < cells.size(); i++) {
        var blanks = " ".repeat(width - width(cells.get(i)));
        texts.get(i).append(isNumeric ? blanks + cells.get(i) : cells.get(i) + blanks).append("  ");
      }
    }
    return texts.stream().map(text -> text.toString().stripTrailing() + "\n").collect(joining());
  }

  public static String printable(String text) {
    return CONTROL.matcher(text).replaceAll(" ");
  }

  private List<String> column(int column) {
    return lines.stream().map(line -> line.get(column)).toList();
  }

  private static String text(Object cell) {
    return switch (cell) {
      case null -> "";
      case JsonNode value when value.isNull() || value.isMissingNode() -> "-";
      case JsonNode list when list.isArray() ->
          list.valueStream().map(TextTable::text).collect(joining(","));
      case JsonNode value when value.isValueNode() -> value.asString();
      default -> cell.toString();
    };
  }

  private static int width(String text) {
    return text.codePointCount(0, text.length());
  }
}
