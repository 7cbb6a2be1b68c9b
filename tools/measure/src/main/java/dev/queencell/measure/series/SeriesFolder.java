package dev.queencell.measure.series;

import dev.queencell.measure.file.JsonFile;
import dev.queencell.measure.point.Doubt;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.point.PointReader;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.node.ObjectNode;

/**
 * The folder of a series of benchmark runs. It holds the runs under the names that the series
 * planned, and the series' JSON and CSV files, which are rewritten from the runs. An interrupted
 * run keeps its name; the next attempt is {@code NAME_2}, and the last complete one counts.
 */
record SeriesFolder(Path path, Kind kind) {
  private static final int TRIES_MAX = 100;

  /**
   * A kind of benchmark series: the stem of its file names, and the kind's name in its JSON
   * document.
   */
  record Kind(String stem, String word) {
    static final Kind LADDER = new Kind("ladder", "ladder");
    static final Kind COMPARISON = new Kind("compare", "comparison");
    static final Kind CAPACITY = new Kind("capacity", "capacity");
    static final Kind NEIGHBOURS = new Kind("neighbours", "neighbours");

    String json() {
      return stem + ".json";
    }
  }

  /** The point of that name; nothing when it was not measured to its end. */
  Optional<Point> point(String name) throws IOException {
    for (int number = TRIES_MAX; number >= 1; number--) {
      var point = Point.whole(path, runId(name, number));
      if (point.isPresent()) {
        return point;
      }
    }
    return Optional.empty();
  }

  /** How often the point of that name was measured to its end. */
  int timesMeasured(String name) throws IOException {
    int times = 0;
    for (int number = 1; number <= TRIES_MAX; number++) {
      times += Point.whole(path, runId(name, number)).isPresent() ? 1 : 0;
    }
    return times;
  }

  /** All points that were measured to their end. */
  List<Point> points() throws IOException {
    var points = new ArrayList<Point>();
    for (var runId : PointReader.runs(path)) {
      Point.whole(path, runId).ifPresent(points::add);
    }
    return points;
  }

  /** A run id for the point that no file here has. */
  String freeRunId(String name) throws IOException {
    for (int number = 1; number <= TRIES_MAX; number++) {
      var runId = runId(name, number);
      try (var files = Files.list(path)) {
        if (files.noneMatch(file -> isOf(file.getFileName().toString(), runId))) {
          return runId;
        }
      }
    }
    throw new IOException("%s was begun %d times in %s".formatted(name, TRIES_MAX, path));
  }

  private static boolean isOf(String file, String runId) {
    return file.startsWith(runId + ".") || file.equals(runId + "-interval.csv");
  }

  private static String runId(String name, int number) {
    return name + (number == 1 ? "" : "_" + number);
  }

  boolean isBegun() {
    return Files.exists(path.resolve(kind.json()));
  }

  /**
   * Reads the series' document.
   *
   * @throws IOException when it is not there, is no JSON, or is of another kind of series
   */
  ObjectNode document() throws IOException {
    if (!isBegun()) {
      throw new IOException("there is no %s in %s".formatted(kind.word(), path));
    }
    var document = JsonFile.read(path.resolve(kind.json()));
    if (!document.path("kind").asString("").equals(kind.word())) {
      throw new IOException("%s is not a %s".formatted(path.resolve(kind.json()), kind.word()));
    }
    return document;
  }

  /** The plan that the series began with. */
  <P> P plan(Class<P> type) throws IOException {
    return Json.mapper().treeToValue(document().path("plan"), type);
  }

  /**
   * Refuses to begin a series where there is one already, unless the same one is resumed.
   *
   * @throws IllegalArgumentException naming the conflict
   * @throws IOException when the existing series can't be read
   */
  void checkPlan(Record plan, boolean resume) throws IOException {
    if (!isBegun()) {
      return;
    }
    if (!resume) {
      throw new IllegalArgumentException(
          "there is a %s in %s already; use another folder or --resume it"
              .formatted(kind.word(), path));
    }
    var before = document().path("plan");
    for (var wanted : Json.mapper().valueToTree(plan).properties()) {
      // As text: a whole number that was read is of another type than one that is to be written.
      var had = before.path(wanted.getKey()).toString();
      if (!had.equals(wanted.getValue().toString())) {
        throw new IllegalArgumentException(
            "the %s in %s can't be resumed with other options: its %s is %s, not %s"
                .formatted(kind.word(), path, wanted.getKey(), had, wanted.getValue()));
      }
    }
  }

  /** Writes both files, the document with these findings behind its plan. */
  void write(Record plan, ObjectNode findings, CharSequence csv) throws IOException {
    Files.createDirectories(path);
    var document = Json.object().put("kind", kind.word()).putPOJO("plan", plan);
    document.setAll(findings);
    var doubts = document.putObject("doubts");
    for (var point : points()) {
      Doubt.of(point).forEach(doubt -> doubts.withArray(doubt.key()).add(point.runId()));
    }
    JsonFile.write(path.resolve(kind.json()), document);
    JsonFile.replace(path.resolve(kind.stem + ".csv"), csv.toString());
  }
}
