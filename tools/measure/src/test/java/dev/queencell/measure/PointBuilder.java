package dev.queencell.measure;

import dev.queencell.measure.point.Interval;
import dev.queencell.measure.point.Latencies;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.sample.Sample;
import dev.queencell.measure.series.Measured;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** Builds benchmark results for tests, with defaults for every value that a test does not set. */
public final class PointBuilder {
  private final String label;
  private String folder = "out";
  private JsonNode summary = Json.object();
  private JsonNode record = Json.object();
  private List<Sample> usage = List.of();
  private List<Sample> database = List.of();
  private List<Sample> waits = List.of();
  private List<Interval> intervals = List.of();
  private List<String> problems = List.of();

  private PointBuilder(String label) {
    this.label = label;
  }

  public static PointBuilder named(String label) {
    return new PointBuilder(label);
  }

  public PointBuilder folder(String name) {
    folder = name;
    return this;
  }

  public PointBuilder summary(String json) {
    summary = Json.mapper().readTree(json);
    return this;
  }

  public PointBuilder record(JsonNode node) {
    record = node;
    return this;
  }

  public PointBuilder usage(List<Sample> samples) {
    usage = samples;
    return this;
  }

  public PointBuilder database(List<Sample> samples) {
    database = samples;
    return this;
  }

  public PointBuilder waits(List<Sample> samples) {
    waits = samples;
    return this;
  }

  public PointBuilder intervals(List<Interval> lines) {
    intervals = lines;
    return this;
  }

  public PointBuilder problems(String... texts) {
    problems = List.of(texts);
    return this;
  }

  public Point build() {
    return new Point(
        label,
        label,
        folder,
        summary,
        record,
        Json.object(),
        usage,
        database,
        waits,
        intervals,
        new Latencies(Double.NaN, List.of(), Map.of()),
        Json.object(),
        Map.of(),
        problems);
  }

  /** Points without any metadata from the scripts that measured them. */
  public static Measured measured(List<Point> points) {
    return new Measured(points, Map.of(), Map.of(), Map.of(), Map.of(), List.of());
  }
}
