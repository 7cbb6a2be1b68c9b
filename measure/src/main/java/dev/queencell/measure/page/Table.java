package dev.queencell.measure.page;

import dev.queencell.measure.figure.Unit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/** A table for either page: a row for each of some things, built column by column. */
record Table<T>(List<T> things, List<Column<T>> columns) {
  /** A column; one of numbers is aligned at its right end. */
  record Column<T>(String name, boolean number, Function<T, String> text) {}

  /** What stands in a cell. */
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

  /** The cells, as the templates ask for them. */
  List<List<Cell>> rows() {
    return things.stream().map(this::cells).toList();
  }

  private List<Cell> cells(T thing) {
    var cells = new ArrayList<Cell>();
    columns.forEach(one -> cells.add(new Cell(one.text.apply(thing), one.number, cells.isEmpty())));
    return cells;
  }
}
