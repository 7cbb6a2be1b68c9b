package dev.queencell.measure.file;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Reads a whole CSV file for a test. */
public final class CsvRows {
  private CsvRows() {}

  public static List<CsvFile.Row> of(Path file, String column) throws IOException {
    var rows = new ArrayList<CsvFile.Row>();
    CsvFile.each(file, column, rows::add);
    return rows;
  }
}
