package dev.queencell.measure.series;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.queencell.cell.output.TextTable;
import dev.queencell.measure.point.Point;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code measure.jar bench}: what {@code tools/bench.sh} asks between its points. A bench measures
 * several shapes over several rounds; of each shape only verified points count, and every number is
 * the median over them.
 */
@Command(
    name = "bench",
    description = "Plans points of several shapes, says which comes next, and makes their table.",
    mixinStandardHelpOptions = true)
public final class BenchCommand extends SeriesCommand {
  private static final List<Metric> METRICS =
      List.of(
          Metric.OFFERED,
          Metric.DELIVERED,
          Metric.CELL_CPU,
          Metric.BROKER_CPU,
          Metric.PG_CPU,
          Metric.PROXY_CPU,
          Metric.LOADER_CPU,
          Metric.PROXY_REQUEST_CPU,
          Metric.COMMITS,
          Metric.WAL_BYTES,
          Metric.P50,
          Metric.P99,
          Metric.P999,
          Metric.CELL_CORES,
          Metric.THROTTLED,
          Metric.BROKER_MEMORY,
          Metric.PROXY_MEMORY,
          Metric.PG_MEMORY,
          Metric.CELL_MEMORY,
          Metric.BROKER_ALLOCATED,
          Metric.PROXY_ALLOCATED,
          Metric.FSYNC);

  /** Starts as a command line needs it. */
  public BenchCommand() {
    super(SeriesFolder.Kind.BENCH);
  }

  /**
   * What was asked for.
   *
   * @param cases {@code s1:500}, a shape and a rate
   */
  record Plan(int rounds, int seconds, List<String> cases) {
    /** {@code s1-500-1}: shape, rate, round. */
    Planned point(String name, int round) {
      return new Planned(name, name.replace(':', '-') + "-" + round);
    }

    /** Round by round, so that what drifts hits every shape. */
    List<Planned> points() {
      var points = new ArrayList<Planned>();
      for (int round = 1; round <= rounds; round++) {
        for (var name : cases) {
          points.add(point(name, round));
        }
      }
      return points;
    }
  }

  /** What {@code bench.json} has behind the plan. */
  record Findings(List<Case> cases) {}

  /** The points of a shape that count, and their numbers by the metrics' keys. */
  record Case(
      @JsonProperty("case") String name,
      List<String> runIds,
      Map<String, Spread.Written> metrics) {}

  /** Starts or resumes a bench. */
  @Command(name = "begin", description = "Writes the plan; refuses another one with --resume.")
  void begin(
      @Option(names = "--out", required = true) Path out,
      @Option(names = "--cases", split = ",", required = true) List<String> cases,
      @Option(names = "--rounds", required = true) int rounds,
      @Option(names = "--seconds", required = true) int seconds,
      @Option(names = "--resume") boolean resume)
      throws IOException {
    var plan = new Plan(rounds, seconds, cases.stream().distinct().toList());
    try {
      folder(out).checkPlan(plan, resume);
    } catch (IllegalArgumentException e) {
      throw wrong(e);
    }
    write(folder(out), plan, measured(folder(out), plan));
  }

  @Override
  Optional<Planned> next(SeriesFolder folder) throws IOException {
    return missing(folder, folder.plan(Plan.class).points());
  }

  @Override
  boolean show(SeriesFolder folder) throws IOException {
    var plan = folder.plan(Plan.class);
    var measured = measured(folder, plan);
    write(folder, plan, measured);
    print(table(plan, measured.values().stream().map(BenchCommand::verified).toList()));
    for (var points : measured.values()) {
      for (var point : points) {
        if (!point.isVerified()) {
          print(
              "%s does not count: its verdict is %s%n"
                  .formatted(point.runId(), point.text("verdict")));
        }
      }
    }
    return measured.values().stream().noneMatch(points -> verified(points).isEmpty());
  }

  /** The points that are there, per case. */
  private static Map<String, List<Point>> measured(SeriesFolder folder, Plan plan)
      throws IOException {
    var measured = new LinkedHashMap<String, List<Point>>();
    for (var name : plan.cases()) {
      var points = new ArrayList<Point>();
      for (int round = 1; round <= plan.rounds(); round++) {
        folder.point(plan.point(name, round).name()).ifPresent(points::add);
      }
      measured.put(name, points);
    }
    return measured;
  }

  private static List<Point> verified(List<Point> points) {
    return points.stream().filter(Point::isVerified).toList();
  }

  private static void write(SeriesFolder folder, Plan plan, Map<String, List<Point>> measured)
      throws IOException {
    var cases = new ArrayList<Case>();
    var csv = new StringBuilder(Spread.csvHead("case", "metric"));
    measured.forEach(
        (name, points) -> {
          var verified = verified(points);
          var metrics = new LinkedHashMap<String, Spread.Written>();
          for (var metric : METRICS) {
            var spread = metric.spread(verified);
            metrics.put(metric.key(), spread.written());
            csv.append(spread.csv(name, metric.key()));
          }
          cases.add(new Case(name, verified.stream().map(Point::runId).toList(), metrics));
        });
    folder.write(plan, new Findings(cases), csv.toString());
  }

  /** A column per case, a line per number. */
  private static String table(Plan plan, List<List<Point>> verified) {
    var table =
        new TextTable(Stream.concat(Stream.of(""), plan.cases().stream()).toArray(String[]::new));
    row(table, "rounds that count", verified, of -> of.size() + " of " + plan.rounds());
    for (var metric : METRICS) {
      row(table, metric.title(), verified, of -> metric.spread(of).text(metric));
    }
    return table.render();
  }

  private static void row(
      TextTable table, String title, List<List<Point>> cases, Function<List<Point>, String> text) {
    table.row(Stream.concat(Stream.of(title), cases.stream().map(text)).toArray());
  }
}
