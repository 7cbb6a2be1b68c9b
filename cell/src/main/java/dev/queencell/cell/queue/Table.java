package dev.queencell.cell.queue;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Formats the rows of an API response as a left-aligned table for a terminal. Names and errors come
 * from clients, so their control characters are printed as blanks.
 */
final class Table {
  private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");
  private static final int GAP = 2;
  private static final int EXCERPT_CHARACTERS_MAX = 100;

  private final List<List<String>> rows = new ArrayList<>();

  /** Takes the headings with blanks between them. */
  Table(String headings) {
    rows.add(List.of(headings.split(" ", -1)));
  }

  /** Adds a row of texts and JSON values. A value that is null or missing is printed as a dash. */
  Table row(Object... cells) {
    rows.add(Stream.of(cells).map(Table::text).map(Table::printable).toList());
    return this;
  }

  String render() {
    var widths = new int[rows.getFirst().size()];
    for (var row : rows) {
      for (int column = 0; column < widths.length; column++) {
        widths[column] = Math.max(widths[column], width(row.get(column)) + GAP);
      }
    }
    var text = new StringBuilder();
    for (var row : rows) {
      for (int column = 0; column < widths.length - 1; column++) {
        text.append(row.get(column)).repeat(' ', widths[column] - width(row.get(column)));
      }
      text.append(row.getLast()).append('\n');
    }
    return text.toString();
  }

  /** The beginning of a value, as JSON. */
  static String excerpt(JsonNode value) {
    var json = value.isMissingNode() ? "null" : value.toString();
    return width(json) <= EXCERPT_CHARACTERS_MAX
        ? json
        : json.substring(0, json.offsetByCodePoints(0, EXCERPT_CHARACTERS_MAX - 1)) + "…";
  }

  static String printable(String text) {
    return CONTROL.matcher(text).replaceAll(" ");
  }

  static boolean isMissing(JsonNode value) {
    return value.isNull() || value.isMissingNode();
  }

  private static String text(Object cell) {
    return switch (cell) {
      case null -> "-";
      case JsonNode value when isMissing(value) -> "-";
      case JsonNode value when value.isString() -> value.stringValue();
      default -> cell.toString();
    };
  }

  private static int width(String text) {
    return text.codePointCount(0, text.length());
  }
}
