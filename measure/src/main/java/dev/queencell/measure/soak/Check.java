package dev.queencell.measure.soak;

import dev.queencell.cell.home.CellHome;
import dev.queencell.measure.file.CsvFile;
import dev.queencell.measure.file.Numbers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * One periodic check of a soak test: the current measurements by name. The test's record keeps
 * those of {@link #COLUMNS}.
 */
record Check(Map<String, Double> values) {
  static final String EPOCH_MS = "epochMs";
  static final String SECONDS = "seconds";
  static final String DELIVERED_PER_SEC = "deliveredPerSec";
  static final String P99_MS = "endToEndP99Ms";
  static final String DATABASE_BYTES = "databaseBytes";
  static final String DEAD_TUPLES = "deadTuples";
  static final String RESTARTS = "Restarts";
  static final String RESIDENT_BYTES = "ResidentBytes";

  /** The cell's processes, as {@code status} calls them. */
  static final List<String> PROCESSES = CellHome.UNITS;

  static final List<String> COLUMNS = columns();

  /** Enough for the lines of one check, whatever the run's length. */
  private static final int TAIL_BYTES = 512 * 1024;

  /**
   * Makes a check from the loader's intervals, the samples and the cell's status.
   *
   * @param sinceSeconds of the load, where the check before ended
   * @param status the cell's own, as {@code status --json} prints it
   */
  static Check now(Path folder, String runId, double sinceSeconds, JsonNode status)
      throws IOException {
    var values = new HashMap<String, Double>();
    // Few lines have the size and the dead rows: the last value of each column is kept.
    for (var row : CsvFile.tail(folder.resolve(runId + ".pg.csv"), TAIL_BYTES)) {
      values.putAll(row.decimals());
    }
    values.put(EPOCH_MS, (double) System.currentTimeMillis());
    var intervals = CsvFile.tail(folder.resolve(runId + "-interval.csv"), TAIL_BYTES);
    var fresh = intervals.stream().filter(row -> row.decimal(SECONDS) > sinceSeconds).toList();
    if (!fresh.isEmpty()) {
      double until = fresh.getLast().decimal(SECONDS);
      double delivered = fresh.stream().mapToDouble(row -> row.decimal("delivered")).sum();
      var latencies = fresh.stream().map(row -> row.decimal(P99_MS)).sorted().toList();
      values.put(SECONDS, until);
      values.put(DELIVERED_PER_SEC, delivered / (until - sinceSeconds));
      values.put(P99_MS, latencies.get(latencies.size() / 2));
    }
    for (var process : status.path("processes")) {
      var name = process.path("name").asString("");
      if (!process.path("pid").isNull()) {
        values.put(name + RESIDENT_BYTES, process.path("residentBytes").doubleValue(Double.NaN));
      }
      values.put(name + RESTARTS, process.path("restarts").doubleValue(Double.NaN));
    }
    return new Check(values);
  }

  /** The value; {@code NaN} when it is not known. */
  double get(String column) {
    return values.getOrDefault(column, Double.NaN);
  }

  /** As the files have it: every column, null for what is not known. */
  Map<String, Object> json() {
    var json = new LinkedHashMap<String, Object>();
    COLUMNS.forEach(column -> json.put(column, Numbers.exact(get(column))));
    return json;
  }

  /** How often processes were restarted, all together; {@code NaN} when none is known. */
  double restarts() {
    return PROCESSES.stream()
        .mapToDouble(process -> get(process + RESTARTS))
        .filter(count -> !Double.isNaN(count))
        .reduce(Double::sum)
        .orElse(Double.NaN);
  }

  private static List<String> columns() {
    var columns = new ArrayList<String>();
    columns.addAll(
        List.of(EPOCH_MS, SECONDS, DELIVERED_PER_SEC, P99_MS, DATABASE_BYTES, DEAD_TUPLES));
    PROCESSES.forEach(process -> columns.add(process + RESIDENT_BYTES));
    PROCESSES.forEach(process -> columns.add(process + RESTARTS));
    return List.copyOf(columns);
  }
}
