package dev.queencell.measure.series;

import dev.queencell.measure.file.Numbers;
import dev.queencell.measure.point.Point;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code measure.jar compare}: plans the load tests of {@code tools/compare.sh}, which compares two
 * set-ups (sides), and computes their result. A comparison has either a separate run (point) for
 * each side, rate and round, or one paired run for each rate, which alternates between the sides in
 * time slices.
 */
@Command(
    name = "compare",
    description = "Plans a comparison of two sides, chooses the next point, and prints the result.")
public final class CompareCommand extends SeriesCommand<CompareCommand.Plan> {
  private static final List<Metric> METRICS =
      List.of(
          Metric.DELIVERED,
          Metric.P50,
          Metric.P90,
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

  public CompareCommand() {
    super(SeriesFolder.Kind.COMPARISON, Plan.class);
  }

  /**
   * One of the two set-ups of an A/B comparison: its loader options, and the name that its runs'
   * ids begin with.
   */
  record Side(String name, List<String> loaderOptions) {
    /** {@code proxy-500-1}: side, rate, round. */
    String pointName(double rate, int round) {
      return "%s-%s-%d".formatted(name, Rates.plain(rate), round);
    }
  }

  /**
   * The options of an A/B comparison.
   *
   * @param seconds the length of a point's load, or of a slice if {@code paired}
   */
  record Plan(
      Side a,
      Side b,
      List<Double> rates,
      int rounds,
      int seconds,
      int drainSeconds,
      int warmupSeconds,
      boolean paired) {}

  @Command(
      name = "begin",
      description = "Writes the plan; with --resume, fails if the plan has changed.")
  void begin(
      @Option(names = "--out", required = true) Path out,
      @Option(names = "--a-name", required = true) String nameA,
      @Option(names = "--b-name", required = true) String nameB,
      @Option(names = "--a", description = "One argument of side A's loader options.")
          List<String> a,
      @Option(names = "--b", description = "One argument of side B's loader options.")
          List<String> b,
      @Option(names = "--rates", split = ",", required = true) List<Double> rates,
      @Option(names = "--rounds", required = true) int rounds,
      @Option(names = "--seconds", required = true) int seconds,
      @Option(names = "--drain", required = true) int drain,
      @Option(names = "--warmup", required = true) int warmup,
      @Option(names = "--paired") boolean paired,
      @Option(names = "--resume") boolean resume)
      throws IOException {
    var sideA = new Side(nameA, a == null ? List.of() : a);
    var sideB = new Side(nameB, b == null ? List.of() : b);
    begin(
        out,
        resume,
        () -> new Plan(sideA, sideB, Rates.listed(rates), rounds, seconds, drain, warmup, paired));
  }

  /** A B A B: round by round over all rates, so that drift affects both sides and every rate. */
  @Override
  Optional<Planned> next(SeriesFolder folder, Plan plan) throws IOException {
    var points = new ArrayList<Planned>();
    if (plan.paired()) {
      for (double rate : plan.rates()) {
        points.add(new Planned("paired " + Rates.plain(rate), pairedName(rate)));
      }
      return missing(folder, points);
    }
    for (int round = 1; round <= plan.rounds(); round++) {
      for (double rate : plan.rates()) {
        points.add(new Planned("a " + Rates.plain(rate), plan.a().pointName(rate, round)));
        points.add(new Planned("b " + Rates.plain(rate), plan.b().pointName(rate, round)));
      }
    }
    return missing(folder, points);
  }

  private static String pairedName(double rate) {
    return "paired-" + Rates.plain(rate);
  }

  @Override
  boolean show(SeriesFolder folder, Plan plan) throws IOException {
    write(folder, plan);
    var comparisons = measured(folder, plan);
    print(CompareText.render(plan.rounds(), comparisons));
    return comparisons.stream().anyMatch(one -> !one.rounds().isEmpty());
  }

  @Override
  void write(SeriesFolder folder, Plan plan) throws IOException {
    var findings = Json.object();
    var results = findings.putArray("results");
    var csv = new StringBuilder("ratePerSec,metric,a,b,difference,margin,rounds\n");
    for (var one : measured(folder, plan)) {
      var rate = Rates.plain(one.ratePerSec());
      var result = results.addObject().put("ratePerSec", Numbers.exact(one.ratePerSec()));
      result.put("text", CompareText.sentence(one)).put("rounds", one.rounds().size());
      result.put("discardedRounds", one.measured().size() - one.rounds().size());
      result.put("quotaRounds", one.leftOut(Comparison.Flaw.QUOTA));
      result.put("rateNotHeldRounds", one.leftOut(Comparison.Flaw.RATE_NOT_HELD));
      addRuns(result, one);
      var estimates = new LinkedHashMap<String, PairedEstimate>();
      METRICS.forEach(metric -> estimates.put(metric.key, one.estimate(metric)));
      if (one.isOfProxy()) {
        estimates.put("cellCpuMicrosPerProxyRequest", one.cellCpuPerProxyRequest());
      }
      var metrics = result.putObject("metrics");
      estimates.forEach((key, estimate) -> {
        estimate.writeTo(metrics.putObject(key).putObject("estimate"));
        csv.append(estimate.csvLine(rate, key));
      });
    }
    folder.write(plan, findings, csv);
  }

  private static void addRuns(ObjectNode result, Comparison sides) {
    var pairs = result.putArray("points");
    if (sides.isPaired()) {
      result.put("runId", sides.measured().getFirst().a().runId());
      return;
    }
    for (var round : sides.measured()) {
      var pair = pairs.addObject().put("a", round.a().runId()).put("b", round.b().runId());
      pair.put("counts", round.flaw().isEmpty());
    }
  }

  /** For each rate the rounds of which both points are there. */
  private static List<Comparison> measured(SeriesFolder folder, Plan plan) throws IOException {
    var comparisons = new ArrayList<Comparison>();
    for (double rate : plan.rates()) {
      var run = plan.paired() ? folder.point(pairedName(rate)) : Optional.<Point>empty();
      if (run.isPresent()) {
        comparisons.add(Comparison.paired(rate, plan.a().name(), plan.b().name(), run.get()));
        continue;
      }
      var rounds = new ArrayList<Comparison.Round>();
      for (int round = 1; round <= plan.rounds(); round++) {
        var a = folder.point(plan.a().pointName(rate, round));
        var b = folder.point(plan.b().pointName(rate, round));
        if (a.isPresent() && b.isPresent()) {
          rounds.add(new Comparison.Round(a.get(), b.get()));
        }
      }
      comparisons.add(new Comparison(rate, plan.a().name(), plan.b().name(), rounds));
    }
    return comparisons;
  }
}
