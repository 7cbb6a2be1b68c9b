package dev.queencell.measure.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.cell.output.Csv;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Reads and writes the CSV files of benchmark results: a header, then one line per row, with RFC
 * 4180 quoting. Columns are read by name, so that a later version may add columns; a last line with
 * too few cells, as after a crash, is ignored.
 */
public final class CsvFile {
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  /** In locales with a decimal comma, spreadsheets use other separators. */
  private static final List<String> SEPARATORS = List.of(",", ";", "\t");

  private CsvFile() {}

  /**
   * Appends rows to one CSV file and flushes each, so that a crash loses at most the current row.
   */
  public static final class Writer implements AutoCloseable {
    private final BufferedWriter out;
    private final List<String> header;

    public Writer(Path file, List<String> header) throws IOException {
      Files.writeString(file, Csv.line(header));
      this.out = Files.newBufferedWriter(file, StandardOpenOption.APPEND);
      this.header = header;
    }

    /** Writes the cells that the header names; a missing cell stays empty. */
    public void row(Map<String, ?> cells) throws IOException {
      var texts = header.stream().map(column -> Objects.toString(cells.get(column), ""));
      // One line is one row: a line break inside a cell would be one too many for every reader.
      out.write(Csv.line(texts.map(text -> text.replace('\n', ' ')).toList()));
      out.flush();
    }

    @Override
    public void close() throws IOException {
      out.close();
    }
  }

  /** One row of a CSV file. Reading an invalid number fails with the file's name and the line. */
  public record Row(Path file, int line, char separator, List<String> columns, List<String> cells) {
    /** The cell; empty when the line or the file has none of that name. */
    public String text(String column) {
      int place = columns.indexOf(column);
      return place < 0 || place >= cells.size() ? "" : cells.get(place);
    }

    public long whole(String column) {
      return parsed(column, "a whole number", Long::valueOf);
    }

    /** The cell as a number; NaN when it is empty. */
    public double decimal(String column) {
      Function<String, Double> parser =
          text -> Double.valueOf(separator == ',' ? text : text.replace(',', '.'));
      return text(column).isEmpty() ? Double.NaN : parsed(column, "a number", parser);
    }

    /** All cells as numbers, by column; an empty cell is absent. */
    public Map<String, Double> decimals() {
      var numbers = new HashMap<String, Double>();
      columns.forEach(column -> numbers.put(column, decimal(column)));
      numbers.values().removeIf(number -> number.isNaN());
      return numbers;
    }

    private <T> T parsed(String column, String accepted, Function<String, T> parser) {
      var text = text(column);
      try {
        return parser.apply(text);
      } catch (NumberFormatException e) {
        throw new IllegalArgumentException(
            "%s line %d: %s is '%s'; it takes %s".formatted(file, line, column, text, accepted), e);
      }
    }
  }

  /** Reads a file line by line, also one that a spreadsheet has saved; a missing file has none. */
  public static void each(Path file, Consumer<Row> reader) throws IOException {
    if (Files.exists(file)) {
      // Not Files.lines: a spreadsheet may have written its texts in an old character set.
      try (var in = new BufferedReader(new InputStreamReader(Files.newInputStream(file), UTF_8))) {
        parse(file.getFileName(), in.readLine(), in.lines().iterator(), reader);
      }
    }
  }

  /** The rows in the last bytes of a long file; the line that this cuts is left out. */
  public static List<Row> tail(Path file, int bytes) throws IOException {
    var rows = new ArrayList<Row>();
    if (Files.exists(file)) {
      try (var in = new RandomAccessFile(file.toFile(), "r")) {
        var header = in.readLine();
        long from = in.length() - bytes;
        boolean cut = from > in.getFilePointer();
        if (cut) {
          in.seek(from);
        }
        var rest = new byte[(int) (in.length() - in.getFilePointer())];
        in.readFully(rest);
        var text = new String(rest, UTF_8);
        // What follows the last line break is still being written.
        var whole = text.substring(0, text.lastIndexOf('\n') + 1).lines().skip(cut ? 1 : 0);
        parse(file.getFileName(), header, whole.iterator(), rows::add);
      }
    }
    return rows;
  }

  private static void parse(Path file, String head, Iterator<String> lines, Consumer<Row> reader) {
    if (head == null) {
      return;
    }
    char separator = SEPARATORS.stream().filter(head::contains).findFirst().orElse(",").charAt(0);
    var columns = cells(head.replace(BYTE_ORDER_MARK, ""), separator);
    for (int line = 2; lines.hasNext(); line++) {
      var cells = cells(lines.next(), separator);
      if (cells.size() > columns.size()) {
        throw new IllegalArgumentException(
            "%s line %d has %d cells, its header %d"
                .formatted(file, line, cells.size(), columns.size()));
      }
      // Spreadsheets leave empty cells at a line's end out; only the last line may be cut short.
      if (cells.size() == columns.size() || lines.hasNext()) {
        reader.accept(new Row(file, line, separator, columns, cells));
      }
    }
  }

  private static List<String> cells(String line, char separator) {
    var cells = new ArrayList<String>();
    var cell = new StringBuilder();
    boolean quoted = false;
    for (int i = 0; i < line.length(); i++) {
      char c = line.charAt(i);
      if (quoted && c == '"' && i + 1 < line.length() && line.charAt(i + 1) == '"') {
        cell.append('"');
        i++;
      } else if (c == '"') {
        quoted = !quoted;
      } else if (c == separator && !quoted) {
        cells.add(cell.toString());
        cell.setLength(0);
      } else {
        cell.append(c);
      }
    }
    cells.add(cell.toString());
    return cells;
  }
}
