package dev.queencell.measure.file;

import dev.queencell.platform.TextFile;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVRecord;

/**
 * Reads and writes the CSV files of benchmark results: a header, then one line per row, with RFC
 * 4180 quoting. Columns are read by name, so that a later version may add columns; a last line with
 * too few cells, as after a crash, is ignored.
 */
public final class CsvFile {
  private static final CSVFormat READ =
      CSVFormat.DEFAULT.builder().setHeader().setLenientEof(true).get();

  private CsvFile() {}

  /**
   * Appends rows to one CSV file and flushes each, so that a crash loses at most the current row.
   */
  public static final class Writer implements AutoCloseable {
    private final BufferedWriter out;
    private final List<String> header;

    public Writer(Path file, List<String> header) throws IOException {
      Files.writeString(file, line(header));
      this.out = Files.newBufferedWriter(file, StandardOpenOption.APPEND);
      this.header = header;
    }

    /** Writes the cells that the header names; a missing cell stays empty. */
    public void row(Map<String, ?> cells) throws IOException {
      var texts = header.stream().map(column -> Objects.toString(cells.get(column), ""));
      // One line is one row: a line break inside a cell would be one too many for every reader.
      out.write(line(texts.map(text -> text.replace('\n', ' ')).toList()));
      out.flush();
    }

    @Override
    public void close() throws IOException {
      out.close();
    }
  }

  /** One row of a CSV file. Reading an invalid number fails with the file's name and the line. */
  public record Row(Path file, CSVRecord cells) {
    /** The cell; empty when the line or the file has none of that name. */
    public String text(String column) {
      return cells.isSet(column) ? cells.get(column) : "";
    }

    public long whole(String column) {
      return parsed(column, "a whole number", Long::valueOf);
    }

    /** The cell as a number; NaN when it is empty. */
    public double decimal(String column) {
      return text(column).isEmpty() ? Double.NaN : parsed(column, "a number", Double::valueOf);
    }

    /** All cells as numbers, by column; an empty cell is absent. */
    public Map<String, Double> decimals() {
      var numbers = new HashMap<String, Double>();
      cells.getParser().getHeaderNames().forEach(column -> numbers.put(column, decimal(column)));
      numbers.values().removeIf(number -> number.isNaN());
      return numbers;
    }

    private <T> T parsed(String column, String accepted, Function<String, T> parser) {
      var text = text(column);
      try {
        return parser.apply(text);
      } catch (NumberFormatException e) {
        throw new IllegalArgumentException(
            "%s: %s is '%s'; it takes %s".formatted(place(), column, text, accepted), e);
      }
    }

    private String place() {
      return "%s line %d".formatted(file.getFileName(), cells.getRecordNumber() + 1);
    }
  }

  /** One line with its line feed; a null value is empty. */
  public static String line(List<?> values) {
    return CSVFormat.DEFAULT.format(values.toArray()) + "\n";
  }

  /**
   * Reads a file row by row; a missing or empty file has none.
   *
   * @param column one that every file of this kind has
   */
  public static void each(Path file, String column, Consumer<Row> reader) throws IOException {
    if (!Files.exists(file) || Files.size(file) == 0) {
      return;
    }
    try (var parser = READ.parse(TextFile.openLeniently(file))) {
      var header = parser.getHeaderNames();
      if (!header.contains(column)) {
        throw new IllegalArgumentException(
            "%s has no column %s; it takes a header, and commas between the columns"
                .formatted(file.getFileName(), column));
      }
      for (var records = parser.iterator(); records.hasNext(); ) {
        var row = new Row(file, records.next());
        if (row.cells.size() > header.size()) {
          throw new IllegalArgumentException(
              "%s has %d cells, its header %d"
                  .formatted(row.place(), row.cells.size(), header.size()));
        }
        // Spreadsheets leave empty cells at a line's end out; only the last line may be cut short.
        if (row.cells.size() == header.size() || records.hasNext()) {
          reader.accept(row);
        }
      }
    } catch (UncheckedIOException e) {
      throw new IOException(file.getFileName() + ": " + e.getCause().getMessage(), e);
    }
  }
}
