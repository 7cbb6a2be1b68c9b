package dev.queencell.measure.series;

import dev.queencell.measure.file.CsvFile;
import dev.queencell.measure.file.Numbers;
import dev.queencell.measure.point.Point;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code measure.jar ladder}: plans and evaluates the benchmark runs of {@code tools/ceiling.sh},
 * which searches for a cell's highest sustainable rate. The script executes the runs; this command
 * chooses the next rate and computes the result.
 */
@Command(
    name = "ladder",
    description = "Plans load tests at rising rates, and finds the maximum sustained rate.")
public final class LadderCommand extends SeriesCommand<LadderPlan> {
  private static final double FROM_DEFAULT = 500;
  private static final double TO_DEFAULT = 16_000;

  /** Two steps double the rate. */
  private static final double FACTOR_DEFAULT = 1.4142;

  /** The numbers of a point in the ladder's files. */
  private static final List<Metric> METRICS =
      List.of(
          Metric.OFFERED,
          Metric.PUSHED,
          Metric.DELIVERED,
          Metric.P50,
          Metric.P99,
          Metric.P999,
          Metric.CELL_CORES,
          Metric.CELL_CPU,
          Metric.THROTTLED,
          Metric.COMMITS,
          Metric.WAL_BYTES,
          Metric.LOADER_CORES);

  public LadderCommand() {
    super(SeriesFolder.Kind.LADDER, LadderPlan.class);
  }

  @Command(
      name = "begin",
      description = "Writes the plan; with --resume, fails if the plan has changed.")
  void begin(
      @Option(names = "--out", required = true) Path out,
      @Option(names = "--target", required = true) String target,
      @Option(names = "--shape", required = true) String shape,
      @Option(names = "--rates", split = ",") List<Double> rates,
      @Option(names = "--from") Double from,
      @Option(names = "--to") Double to,
      @Option(names = "--step") Double step,
      @Option(names = "--factor") Double factor,
      @Option(names = "--refine", defaultValue = "2") int refine,
      @Option(names = "--p99-limit-ms", defaultValue = "1000") double p99LimitMs,
      @Option(names = "--seconds", required = true) int seconds,
      @Option(names = "--drain", required = true) int drainSeconds,
      @Option(names = "--warmup", required = true) int warmupSeconds,
      @Option(names = "--resume") boolean resume,
      @Parameters(description = "The loader's options, after --.") List<String> loaderOptions)
      throws IOException {
    begin(
        out,
        resume,
        () ->
            new LadderPlan(
                target,
                shape,
                loaderOptions == null ? List.of() : loaderOptions,
                rates(rates, from, to, step, factor),
                refine,
                p99LimitMs,
                LadderPlan.ACHIEVED_SHARE_MIN,
                seconds,
                drainSeconds,
                warmupSeconds));
  }

  private static List<Double> rates(
      List<Double> rates, Double from, Double to, Double step, Double factor) {
    if (rates != null) {
      if (from != null || to != null || step != null || factor != null) {
        throw new IllegalArgumentException(
            "--rates can't be combined with --from, --to, --step or --factor");
      }
      return Rates.listed(rates);
    }
    if (step != null && factor != null) {
      throw new IllegalArgumentException("it takes --step or --factor, not both");
    }
    double first = from == null ? FROM_DEFAULT : from;
    double last = to == null ? Math.max(TO_DEFAULT, first) : to;
    return step == null
        ? Rates.byFactor(first, last, factor == null ? FACTOR_DEFAULT : factor)
        : Rates.byStep(first, last, step);
  }

  @Override
  Optional<Planned> next(SeriesFolder folder, LadderPlan plan) throws IOException {
    return read(folder, plan).next().map(rate -> new Planned(Rates.plain(rate), name(rate)));
  }

  @Override
  void takeIn(Path out, Planned planned, String runId) throws IOException {
    double rate = Double.parseDouble(planned.what());
    var folder = folder(out);
    var ladder = read(folder, folder.plan(LadderPlan.class), rate);
    save(folder, ladder);
    var rung = ladder.rung(rate);
    if (rung.isEmpty()) {
      throw new IOException(
          "the point at %s/s left no complete summary".formatted(Rates.plain(rate)));
    }
    print("%s%n".formatted(LadderText.line(rung.get())));
  }

  @Override
  boolean show(SeriesFolder folder, LadderPlan plan) throws IOException {
    var ladder = read(folder, plan);
    print(LadderText.table(ladder) + "\n" + LadderText.chart(ladder) + "\n");
    print("%s%n".formatted(LadderText.ceiling(ladder)));
    return ladder.ceiling().isPresent();
  }

  @Override
  void write(SeriesFolder folder, LadderPlan plan) throws IOException {
    save(folder, read(folder, plan));
  }

  /** The stem of a step's run id. */
  private static String name(double rate) {
    return "rate-" + Rates.plain(rate);
  }

  /** The steps that are here: at the plan's rates, those of the document, and the added ones. */
  private static Ladder read(SeriesFolder folder, LadderPlan plan, Double... added)
      throws IOException {
    var rates = new TreeSet<>(plan.rates());
    rates.addAll(List.of(added));
    if (folder.isBegun()) {
      folder.document().path("rungs").forEach(row -> rates.add(row.path("ratePerSec").asDouble()));
    }
    var rungs = new ArrayList<Rung>();
    for (double rate : rates) {
      folder.point(name(rate)).ifPresent(point -> rungs.add(Rung.of(rate, point, plan)));
    }
    return new Ladder(plan, rungs);
  }

  private static void save(SeriesFolder folder, Ladder ladder) throws IOException {
    var findings = Json.object().put("finished", ladder.next().isEmpty());
    findings
        .putObject("ceiling")
        .put("ratePerSec", ladder.ceiling().map(Rung::ratePerSec).map(Numbers::exact).orElse(null))
        .put("runId", ladder.ceiling().map(rung -> rung.point().runId()).orElse(null))
        .put("limitedBy", ladder.limitedBy().isEmpty() ? null : ladder.limitedBy())
        .put("limitRunId", ladder.limit().map(rung -> rung.point().runId()).orElse(null))
        .put("text", LadderText.ceiling(ladder));
    var rows = ladder.rungs().stream().map(LadderCommand::row).toList();
    var head = row(new Rung(0, Point.of("", Json.object()), "")).keySet();
    var csv = new StringBuilder(CsvFile.line(List.copyOf(head)));
    rows.forEach(row -> csv.append(CsvFile.line(new ArrayList<>(row.values()))));
    folder.write(ladder.plan(), findings.putPOJO("rungs", rows), csv);
  }

  /** A step as both of the ladder's files have it. */
  private static Map<String, Object> row(Rung rung) {
    var point = rung.point();
    var row = new LinkedHashMap<String, Object>();
    row.put("ratePerSec", Numbers.exact(rung.ratePerSec()));
    row.put("runId", point.runId());
    row.put("passes", rung.passes());
    row.put("failure", rung.passes() ? null : rung.failure());
    row.put("verdict", point.text("verdict"));
    row.put("achievedShare", Numbers.exact(rung.achievedShare()));
    METRICS.forEach(metric -> row.put(metric.key, Numbers.exact(metric.of(point))));
    row.put("loaderSaturated", point.flag("loaderSaturated"));
    row.put("limitedBy", point.text("limitedBy"));
    return row;
  }
}
