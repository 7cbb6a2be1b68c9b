package dev.queencell.measure.series;

import dev.queencell.measure.file.Numbers;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code measure.jar compare}: what {@code tools/compare.sh} asks between its points. */
@Command(
    name = "compare",
    description = "Plans a comparison of two sides, says which point comes next, and the result.",
    mixinStandardHelpOptions = true)
public final class CompareCommand extends SeriesCommand {
  static final List<Metric> METRICS =
      List.of(
          Metric.DELIVERED,
          Metric.P50,
          Metric.P99,
          Metric.P999,
          Metric.CELL_CPU,
          Metric.BROKER_CPU,
          Metric.PROXY_CPU,
          Metric.PG_CPU,
          Metric.LOADER_CPU,
          Metric.PROXY_REQUEST_CPU,
          Metric.PROXY_REQUESTS,
          Metric.COMMITS,
          Metric.WAL_BYTES,
          Metric.FSYNC,
          Metric.THROTTLED);

  /** Starts as a command line needs it. */
  public CompareCommand() {
    super(SeriesFolder.Kind.COMPARISON);
  }

  /** A side, by the name that its points begin with. */
  record Side(String name, List<String> loaderOptions) {}

  /** The run ids of a round. */
  record Pair(String a, String b) {}

  /** What was asked for. */
  record Plan(
      Side a,
      Side b,
      List<Double> rates,
      int rounds,
      int seconds,
      int drainSeconds,
      int warmupSeconds) {
    /** {@code proxy-500-1}: side, rate, round. */
    String pointName(Side side, double rate, int round) {
      return "%s-%s-%d".formatted(side.name(), Rates.plain(rate), round);
    }

    /**
     * A B A B: round by round over all rates, so that what drifts hits both sides and every rate.
     */
    List<Planned> points() {
      var points = new ArrayList<Planned>();
      for (int round = 1; round <= rounds; round++) {
        for (double rate : rates) {
          points.add(new Planned("a " + Rates.plain(rate), pointName(a, rate, round)));
          points.add(new Planned("b " + Rates.plain(rate), pointName(b, rate, round)));
        }
      }
      return points;
    }
  }

  /** What {@code compare.json} has behind the plan. */
  record Findings(List<Result> results) {}

  /** The rounds at one rate, and their numbers by the metric's key and the side. */
  record Result(
      BigDecimal ratePerSec,
      int rounds,
      int discardedRounds,
      List<Pair> points,
      Map<String, Map<String, Spread.Written>> metrics) {}

  /** Starts or resumes a comparison. */
  @Command(name = "begin", description = "Writes the plan; refuses another one with --resume.")
  void begin(
      @Option(names = "--out", required = true) Path out,
      @Option(names = "--a-name", required = true) String nameA,
      @Option(names = "--b-name", required = true) String nameB,
      @Option(names = "--a", description = "A word of A's loader options.") List<String> a,
      @Option(names = "--b", description = "A word of B's loader options.") List<String> b,
      @Option(names = "--rates", split = ",", required = true) List<Double> rates,
      @Option(names = "--rounds", required = true) int rounds,
      @Option(names = "--seconds", required = true) int seconds,
      @Option(names = "--drain", required = true) int drainSeconds,
      @Option(names = "--warmup", required = true) int warmupSeconds,
      @Option(names = "--resume") boolean resume)
      throws IOException {
    var folder = folder(out);
    try {
      var plan =
          new Plan(
              new Side(nameA, a == null ? List.of() : a),
              new Side(nameB, b == null ? List.of() : b),
              Rates.listed(rates),
              rounds,
              seconds,
              drainSeconds,
              warmupSeconds);
      folder.checkPlan(plan, resume);
      write(folder, plan);
    } catch (IllegalArgumentException e) {
      throw wrong(e);
    }
  }

  @Override
  Optional<Planned> next(SeriesFolder folder) throws IOException {
    return missing(folder, folder.plan(Plan.class).points());
  }

  @Override
  boolean show(SeriesFolder folder) throws IOException {
    var plan = folder.plan(Plan.class);
    var comparisons = write(folder, plan);
    print(CompareText.render(plan.rounds(), comparisons));
    return comparisons.stream().anyMatch(one -> !one.rounds().isEmpty());
  }

  /** Writes both files anew from the points that are there. */
  private static List<Comparison> write(SeriesFolder folder, Plan plan) throws IOException {
    var comparisons = new ArrayList<Comparison>();
    var results = new ArrayList<Result>();
    var csv = new StringBuilder(Spread.csvHead("ratePerSec", "metric", "side"));
    for (double rate : plan.rates()) {
      var rounds = new ArrayList<Comparison.Round>();
      for (int round = 1; round <= plan.rounds(); round++) {
        var a = folder.point(plan.pointName(plan.a(), rate, round));
        var b = folder.point(plan.pointName(plan.b(), rate, round));
        if (a.isPresent() && b.isPresent()) {
          rounds.add(new Comparison.Round(a.get(), b.get()));
        }
      }
      var one = Comparison.of(rate, plan.a().name(), plan.b().name(), rounds);
      comparisons.add(one);
      results.add(result(one, csv));
    }
    folder.write(plan, new Findings(results), csv.toString());
    return comparisons;
  }

  private static Result result(Comparison one, StringBuilder csv) {
    var metrics = new LinkedHashMap<String, Map<String, Spread.Written>>();
    for (var metric : METRICS) {
      var sides = new LinkedHashMap<String, Spread>();
      sides.put("a", one.a(metric));
      sides.put("b", one.b(metric));
      sides.put("difference", one.difference(metric));
      metrics.put(metric.key(), written(csv, one, metric.key(), sides));
    }
    var ofRequest = Map.of("difference", one.cellCpuPerProxyRequest());
    var key = "cellCpuMicrosPerProxyRequest";
    metrics.put(key, written(csv, one, key, ofRequest));
    var pairs =
        one.rounds().stream().map(round -> new Pair(round.a().runId(), round.b().runId())).toList();
    return new Result(
        Numbers.exact(one.ratePerSec()), pairs.size(), one.discarded(), pairs, metrics);
  }

  /** A metric's sides as the document has them; adds their lines to the CSV. */
  private static Map<String, Spread.Written> written(
      StringBuilder csv, Comparison one, String metric, Map<String, Spread> sides) {
    var json = new LinkedHashMap<String, Spread.Written>();
    sides.forEach(
        (side, spread) -> {
          json.put(side, spread.written());
          csv.append(spread.csv(Rates.plain(one.ratePerSec()), metric, side));
        });
    return json;
  }
}
