package dev.queencell.measure.point;

import dev.queencell.cell.rate.HeldRate;
import dev.queencell.measure.file.JsonFile;
import dev.queencell.measure.sample.Sample;
import dev.queencell.measure.sample.SampleFile;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;

/**
 * All data of one point, which is one measured benchmark run at one offered rate.
 *
 * @param label its name in this report: its run id, with its folder if two have the same id
 * @param runId its name in its folder
 * @param folder the folder of its files
 * @param summary empty when there is none
 * @param record the loader's JSON record; empty when there is none
 * @param sampler the resource sampler's report on itself; empty when it left none
 * @param shape the run's conditions (machine, limits, settings) from {@code RUN-ID.shape.txt}, by
 *     section and name
 * @param metrics the largest value of each series of the services' own metrics
 * @param problems descriptions of what could not be read
 */
public record Point(
    String label,
    String runId,
    String folder,
    JsonNode summary,
    JsonNode record,
    JsonNode sampler,
    List<Sample> usage,
    List<Sample> database,
    List<Sample> waits,
    List<Interval> intervals,
    Latencies latencies,
    JsonNode shape,
    Map<String, Double> metrics,
    List<String> problems) {

  /** A point of which only this is known. */
  public Point(
      String runId,
      JsonNode summary,
      JsonNode record,
      JsonNode sampler,
      List<Sample> usage,
      List<Sample> database,
      List<Sample> waits) {
    this(
        runId,
        runId,
        "",
        summary,
        record,
        sampler,
        usage,
        database,
        waits,
        List.of(),
        Latencies.NONE,
        Json.object(),
        Map.of(),
        List.of());
  }

  /** A point that is built from its summary alone. */
  public static Point of(String runId, JsonNode summary) {
    var none = Json.object();
    return new Point(runId, summary, none, none, List.of(), List.of(), List.of());
  }

  /**
   * The point of that name from its summary alone.
   *
   * @return nothing when it left no summary, or was cut short and so says nothing about its rate
   * @throws IOException when the summary can't be read or is no JSON
   */
  public static Optional<Point> whole(Path folder, String runId) throws IOException {
    var file = folder.resolve(runId + ".summary.json");
    return Files.exists(file)
        ? Optional.of(of(runId, JsonFile.read(file))).filter(point -> !point.flag("partial"))
        : Optional.empty();
  }

  /**
   * Reads the sources of a summary: the loader's record and the samples.
   *
   * @throws IOException naming the file that is missing or broken
   */
  public static Point recorded(Path folder, String runId) throws IOException {
    var sampler = folder.resolve(runId + ".sample.json");
    return new Point(
        runId,
        Json.object(),
        JsonFile.read(folder.resolve(runId + ".json")),
        Files.exists(sampler) ? JsonFile.read(sampler) : Json.object(),
        SampleFile.USAGE.read(folder, runId),
        SampleFile.DATABASE.read(folder, runId),
        SampleFile.WAITS.read(folder, runId));
  }

  /** A value of the summary, of the record where the summary lacks it; a missing node otherwise. */
  public JsonNode value(String key) {
    var node = summary.path(key);
    return node.isMissingNode() || node.isNull() ? record.path(key) : node;
  }

  /** A number by its key, {@code latencyMs.p99} inside of an object; NaN when it is not known. */
  public double number(String key) {
    int dot = key.indexOf('.');
    var node = dot < 0 ? value(key) : value(key.substring(0, dot)).path(key.substring(dot + 1));
    return node.isNumber() ? node.doubleValue() : Double.NaN;
  }

  /** A text of the summary; empty when there is none. */
  public String text(String key) {
    return value(key).asString("");
  }

  public boolean flag(String key) {
    return value(key).asBoolean(false);
  }

  /** Whether every message is accounted for; without that no number of the point counts. */
  public boolean isVerified() {
    return verdict() == LoaderVerdict.PASS;
  }

  public LoaderVerdict verdict() {
    return LoaderVerdict.of(text("verdict"));
  }

  public HeldRate heldRate() {
    return HeldRate.of(this::value);
  }

  /** How often each process was started again during the run, of those that were. */
  public Map<String, Long> restarts() {
    var restarts = new LinkedHashMap<String, Long>();
    for (var unit : summary.path("restarts").properties()) {
      if (unit.getValue().asLong(0) > 0) {
        restarts.put(unit.getKey(), unit.getValue().asLong());
      }
    }
    return restarts;
  }

  /** The samples of one unit, in the order they were taken. */
  public List<Sample> unit(String unit) {
    return usage.stream().filter(sample -> sample.label("unit").equals(unit)).toList();
  }

  /**
   * When the load began, by the wall clock (without a log: the steady window); NaN when it is not
   * known.
   */
  public double startEpochMs() {
    double steady = record.path("steadyStartEpochMs").asDouble(Double.NaN);
    return Double.isFinite(latencies.startEpochMs()) ? latencies.startEpochMs() : steady;
  }

  /** How often samples were meant to be taken. */
  public long intervalMs() {
    return Math.max(1, sampler.path("intervalMs").asLong(1000));
  }

  /** How many backends were seen at each wait event among some lines, the commonest first. */
  public List<Map.Entry<String, Long>> waitEvents(Predicate<Sample> among) {
    var seen = new LinkedHashMap<String, Long>();
    for (var line : waits.stream().filter(among).toList()) {
      seen.merge(line.waitEvent(), Math.max(0, line.value("backends")), Long::sum);
    }
    var byCount = Map.Entry.<String, Long>comparingByValue();
    return seen.entrySet().stream().sorted(byCount.reversed()).toList();
  }
}
