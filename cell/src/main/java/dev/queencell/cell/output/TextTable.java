package dev.queencell.cell.output;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A table for a terminal: columns as wide as their widest cell, numbers to the right, no trailing
 * blanks. Not thread-safe.
 */
public final class TextTable {
  private static final Pattern NUMBER = Pattern.compile("[+-]?[0-9][0-9.,]*%?");
  private static final Pattern TRAILING_BLANKS = Pattern.compile("(?<! ) +\\z");
  private static final String GAP = "  ";

  private final List<String> header;
  private final List<List<String>> rows = new ArrayList<>();

  public TextTable(String... header) {
    this.header = List.of(header);
  }

  /**
   * Adds a row; a null cell prints empty.
   *
   * @throws IllegalArgumentException when the number of cells differs from the header's
   */
  public TextTable row(Object... cells) {
    if (cells.length != header.size()) {
      throw new IllegalArgumentException(
          "row has %d cells, the header %d".formatted(cells.length, header.size()));
    }
    rows.add(Stream.of(cells).map(cell -> Objects.toString(cell, "")).toList());
    return this;
  }

  /** The table, each line ended by a line feed. */
  public String render() {
    var format = IntStream.range(0, header.size()).mapToObj(this::format).collect(joining(GAP));
    return Stream.concat(Stream.of(header), rows.stream())
        .map(row -> TRAILING_BLANKS.matcher(format.formatted(row.toArray())).replaceFirst(""))
        .collect(joining("\n", "", "\n"));
  }

  private String format(int column) {
    var cells = rows.stream().map(row -> row.get(column)).filter(cell -> !cell.isEmpty()).toList();
    int width =
        cells.stream().mapToInt(String::length).reduce(header.get(column).length(), Math::max);
    boolean isNumeric = !cells.isEmpty() && cells.stream().allMatch(NUMBER.asMatchPredicate());
    var toSide = isNumeric ? "%" : "%-";
    return width == 0 ? "%s" : toSide + width + "s";
  }
}
