package dev.queencell.measure.page;

import dev.queencell.measure.figure.Unit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * A table of the HTML or the Markdown report, with a row for each item of a list, built column by
 * column.
 */
record Table<T>(List<T> things, List<Column<T>> columns) {
  /** A column of a report's table; a numeric one is right-aligned. */
  record Column<T>(String name, boolean number, Function<T, String> text) {}

  /** The text of one cell of a report's table, with the flags for its layout. */
  record Cell(String text, boolean number, boolean first) {
    private static final int LINE_MAX_CHARS = 80;

    /** Whether it needs several lines. */
    boolean isLong() {
      return text.length() > LINE_MAX_CHARS;
    }

    /** Its words, for a page that breaks no line within one ({@code -Xmx1g}). */
    List<String> words() {
      return Arrays.asList(text.split(" ", -1));
    }
  }

  static <T> Table<T> of(List<T> things) {
    return new Table<>(things, new ArrayList<>());
  }

  Table<T> text(String name, Function<T, String> text) {
    columns.add(new Column<>(name, false, text));
    return this;
  }

  Table<T> number(String name, Function<T, String> text) {
    columns.add(new Column<>(name, true, text));
    return this;
  }

  Table<T> number(String name, Unit unit, ToDoubleFunction<T> value) {
    return number(name, thing -> unit.text(value.applyAsDouble(thing)));
  }

  /** The cells, in the form that the templates use. */
  List<List<Cell>> rows() {
    return things.stream().map(this::cells).toList();
  }

  private List<Cell> cells(T thing) {
    var cells = new ArrayList<Cell>();
    columns.forEach(one -> cells.add(new Cell(one.text.apply(thing), one.number, cells.isEmpty())));
    return cells;
  }
}
