package dev.queencell.measure.point;

import dev.queencell.measure.file.CsvFile;
import dev.queencell.measure.sample.Sample;
import dev.queencell.measure.sample.SampleFile;
import dev.queencell.platform.Json;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.DataFormatException;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads the result files of one benchmark run (a point) for a report. A broken file, or a missing
 * one that every run should leave, is recorded as a problem and skipped.
 *
 * <p>A run is recognised by any file with a suffix that only benchmark runs use, such as {@code
 * .hlog}, or by a {@code .json} file that is a result record of the load generator.
 */
public final class PointReader {
  private static final List<String> OF_A_POINT =
      List.of(".summary.json", ".cpu.csv", ".pg.csv", ".shape.txt", "-interval.csv", ".hlog");
  private static final String RECORD = ".json";

  /** Files that every point leaves. */
  private static final int EXPECTED = 8;

  /** Files that may be missing without a warning. */
  private static final Set<String> OPTIONAL = Set.of(".waits.csv", ".metrics.csv");

  private static final String UNKNOWN = "; the report lacks this data";

  private final Path folder;
  private final String runId;
  private final List<String> problems = new ArrayList<>();
  private final List<String> missing = new ArrayList<>();

  private PointReader(Path folder, String runId) {
    this.folder = folder;
    this.runId = runId;
  }

  /**
   * Reads a run.
   *
   * @param run its folder and its run id
   * @param ambiguous whether the point is named with its folder, since another has the same id
   */
  public static Point read(Path run, boolean ambiguous) {
    var folder = run.getParent();
    var runId = run.getFileName().toString();
    return new PointReader(folder, runId)
        .point(ambiguous ? folder.getFileName() + "/" + runId : runId);
  }

  /** The run ids of the points in a folder. */
  public static Set<String> runs(Path folder) throws IOException {
    var runs = new TreeSet<String>();
    try (var files = Files.list(folder)) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        var name = file.getFileName().toString();
        // A summary has the fields of a record too, so its own suffix comes first.
        OF_A_POINT.stream()
            .filter(suffix -> name.endsWith(suffix) && name.length() > suffix.length())
            .findFirst()
            .or(() -> Optional.of(RECORD).filter(json -> name.endsWith(json) && isRecord(file)))
            .ifPresent(suffix -> runs.add(name.substring(0, name.length() - suffix.length())));
      }
    }
    return runs;
  }

  private static boolean isRecord(Path file) {
    try {
      var node = object(file);
      return node.path("runId").isString() && node.path("config").isString();
    } catch (IOException | JacksonException e) {
      return false;
    }
  }

  /** A step that reads a result file, and fails if the file is broken. */
  private interface Reading<T> {
    T read(Path file) throws IOException, DataFormatException;
  }

  private Point point(String label) {
    var summary = attempt(".summary.json", Json.object(), PointReader::object);
    var record = attempt(".json", Json.object(), PointReader::object);
    var sampler = attempt(".sample.json", Json.object(), PointReader::object);
    var usage = samples(SampleFile.USAGE);
    var database = samples(SampleFile.DATABASE);
    var waits = samples(SampleFile.WAITS);
    var intervals = attempt("-interval.csv", List.<Interval>of(), Interval::read);
    var log = attempt(".hlog", Latencies.NONE, Latencies::readLog);
    var latencies =
        record.path("histograms").isObject()
            ? attempt(".json", log, file -> log.withSteady(record.path("histograms")))
            : log;
    var shape = attempt(".shape.txt", Json.object(), PointReader::shape);
    var metrics = attempt(".metrics.csv", Map.<String, Double>of(), PointReader::largest);
    if (missing.size() == EXPECTED - 1 && !summary.isEmpty()) {
      problems.add("only its summary was found, so it has no time series");
    } else if (!missing.isEmpty()) {
      problems.add("there is no %s%s".formatted(String.join(", no ", missing), UNKNOWN));
    }
    return new Point(
        label,
        runId,
        folder.toString(),
        summary,
        record,
        sampler,
        usage,
        database,
        waits,
        intervals,
        latencies,
        shape,
        metrics,
        problems);
  }

  private static ObjectNode object(Path file) throws IOException {
    if (Json.mapper().readTree(Files.readAllBytes(file)) instanceof ObjectNode node) {
      return node;
    }
    throw new IOException("it holds no JSON object");
  }

  /** Sections of {@code name: value} lines, each under a {@code # title}. */
  private static ObjectNode shape(Path file) throws IOException {
    var sections = Json.object();
    var section = Json.object();
    for (var line : TextFile.read(file).lines().toList()) {
      int colon = line.indexOf(": ");
      if (line.startsWith("# ")) {
        section = sections.putObject(line.substring(2));
      } else if (colon > 0) {
        section.put(line.substring(0, colon), line.substring(colon + 2));
      }
    }
    return sections;
  }

  private List<Sample> samples(SampleFile file) {
    return attempt(file.suffix(), List.of(), _ -> file.read(folder, runId));
  }

  private static Map<String, Double> largest(Path file) throws IOException {
    var largest = new HashMap<String, Double>();
    CsvFile.each(
        file,
        "series",
        row -> {
          double value = metric(row);
          if (!Double.isNaN(value)) {
            largest.merge(row.text("series"), value, Math::max);
          }
        });
    return largest;
  }

  /** The value of a line of {@code RUN-ID.metrics.csv}; NaN when it is no number. */
  public static double metric(CsvFile.Row row) {
    try {
      return row.decimal("value");
    } catch (IllegalArgumentException e) {
      // The services write infinity in a way of their own.
      return Double.NaN;
    }
  }

  private <T> T attempt(String suffix, T otherwise, Reading<T> reading) {
    var file = folder.resolve(runId + suffix);
    if (!Files.exists(file)) {
      if (!OPTIONAL.contains(suffix)) {
        missing.add(file.getFileName().toString());
      }
      return otherwise;
    }
    try {
      return reading.read(file);
    } catch (JacksonException e) {
      problems.add(
          "%s is not valid JSON: %s%s"
              .formatted(file.getFileName(), e.getOriginalMessage(), UNKNOWN));
    } catch (IOException | DataFormatException | RuntimeException e) {
      // The libraries that decode histograms and numbers throw arbitrary exceptions for broken
      // input.
      problems.add("%s can't be read: %s%s".formatted(file.getFileName(), e.getMessage(), UNKNOWN));
    }
    return otherwise;
  }
}
