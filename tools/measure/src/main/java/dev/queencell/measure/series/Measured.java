package dev.queencell.measure.series;

import dev.queencell.measure.point.Point;
import dev.queencell.measure.point.PointReader;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * The benchmark runs (points), and the results of series of runs, that were found in a report's
 * folders.
 *
 * @param points in the order in which they were measured
 * @param ladders the result documents of searches for the highest rate, by folder
 * @param comparisons those of A/B comparisons
 * @param capacities those of tests of how many tenants fit
 * @param neighbours those of noisy-neighbour tests, which leave no points
 * @param problems descriptions of the series' files that could not be read
 */
public record Measured(
    List<Point> points,
    Map<String, JsonNode> ladders,
    Map<String, JsonNode> comparisons,
    Map<String, JsonNode> capacities,
    Map<String, JsonNode> neighbours,
    List<String> problems) {

  /**
   * Reads all points of the folders in the order of their starts (of their rates where no start is
   * known), and what the scripts that measured them left.
   *
   * @throws IOException naming a path that is not a folder, or in which there is no point
   */
  public static Measured read(List<Path> folders) throws IOException {
    var runs = new ArrayList<Path>();
    var problems = new ArrayList<String>();
    var ladders = new HashMap<String, JsonNode>();
    var comparisons = new HashMap<String, JsonNode>();
    var capacities = new TreeMap<String, JsonNode>();
    var neighbours = new TreeMap<String, JsonNode>();
    for (var folder :
        folders.stream().map(Path::toAbsolutePath).map(Path::normalize).distinct().toList()) {
      if (!Files.isDirectory(folder)) {
        throw new IOException(folder + " is not a directory");
      }
      var inside = PointReader.runs(folder);
      addDocument(folder, SeriesFolder.Kind.NEIGHBOURS, neighbours, problems);
      if (inside.isEmpty() && !neighbours.containsKey(folder.toString())) {
        throw new IOException(
            "no measured point in %s; `runpt.sh %s RUN-ID -- …` measures one"
                .formatted(folder, folder));
      }
      inside.forEach(runId -> runs.add(folder.resolve(runId)));
      addDocument(folder, SeriesFolder.Kind.LADDER, ladders, problems);
      addDocument(folder, SeriesFolder.Kind.COMPARISON, comparisons, problems);
      addDocument(folder, SeriesFolder.Kind.CAPACITY, capacities, problems);
    }
    var uses = new HashMap<Path, Integer>();
    runs.forEach(run -> uses.merge(run.getFileName(), 1, Integer::sum));
    var points =
        runs.stream()
            .map(run -> PointReader.read(run, uses.get(run.getFileName()) > 1))
            .sorted(
                Comparator.comparingDouble(Point::startEpochMs)
                    .thenComparingDouble(point -> point.number("offeredPerSec")))
            .toList();
    return new Measured(points, ladders, comparisons, capacities, neighbours, problems);
  }

  private static void addDocument(
      Path folder, SeriesFolder.Kind kind, Map<String, JsonNode> found, List<String> problems) {
    try {
      var document = Json.mapper().readTree(Files.readAllBytes(folder.resolve(kind.json())));
      if (document.path("kind").asString("").equals(kind.word())) {
        found.put(folder.toString(), document);
      } else {
        problems.add("%s is not a %s".formatted(kind.json(), kind.word()));
      }
    } catch (NoSuchFileException e) {
      // No script measured such a series here.
    } catch (JacksonException e) {
      problems.add("%s is not valid JSON: %s".formatted(kind.json(), e.getOriginalMessage()));
    } catch (IOException e) {
      problems.add("%s can't be read: %s".formatted(kind.json(), e.getMessage()));
    }
  }

  /** The points of one folder. */
  List<Point> in(String folder) {
    return points.stream().filter(point -> point.folder().equals(folder)).toList();
  }

  /** The folders, each once, in the order of their points. */
  List<String> folders() {
    return points.stream().map(Point::folder).distinct().toList();
  }

  /** Whether a script measured the folder's points by a plan. */
  boolean isSeries(String folder) {
    return ladders.containsKey(folder)
        || comparisons.containsKey(folder)
        || capacities.containsKey(folder);
  }
}
