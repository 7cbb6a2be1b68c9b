package dev.queencell.measure.series;

import dev.queencell.cell.output.Subcommand;
import dev.queencell.measure.point.Doubt;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.summary.PointTable;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * The base class of the commands that drive a script's series of benchmark runs (points). {@code
 * begin} writes the plan, {@code conduct} requests one run after another until none is missing, and
 * {@code show} prints the combined result. Existing runs count, so an interrupted series resumes
 * where it ended.
 */
public abstract class SeriesCommand<P extends Record> extends Subcommand implements Runnable {
  /** Exit status of {@code show} when nothing that was measured counts. */
  private static final int NOTHING_COUNTS = 3;

  private final SeriesFolder.Kind kind;
  private final Class<P> planType;

  SeriesCommand(SeriesFolder.Kind kind, Class<P> planType) {
    this.kind = kind;
    this.planType = planType;
  }

  /**
   * The next benchmark run of a series: the arguments that describe it to the script, and the stem
   * of its run id.
   */
  record Planned(String what, String name) {}

  @Override
  public void run() {
    var subcommands = String.join(", ", spec.subcommands().keySet());
    throw new ParameterException(spec.commandLine(), "it takes one of " + subcommands);
  }

  /**
   * The loop of a series. Prints what comes next and a run id for it, waits for the script's line
   * that the point is measured, and prints how the point went. An empty line ends the series.
   */
  @Command(
      name = "conduct",
      description = "Tells the script which load test to run next; see tools/lib/points.sh.")
  public void conduct(@Option(names = "--out", required = true) Path out) throws IOException {
    var replies = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    var folder = folder(out);
    var plan = folder.plan(planType);
    for (var next = next(folder, plan); next.isPresent(); next = next(folder, plan)) {
      var runId = folder.freeRunId(next.get().name());
      print("%s %s%n".formatted(next.get().what(), runId));
      if (replies.readLine() == null) {
        return;
      }
      takeIn(out, next.get(), runId);
    }
    print("\n");
  }

  /** Takes a measured point into the series, and prints on one line how the point went. */
  void takeIn(Path out, Planned planned, String runId) throws IOException {
    print(Point.whole(out, runId).map(PointTable::line).orElse("no summary") + "\n");
  }

  /** Rewrites both files and prints the tables; exit status 3 when nothing counts. */
  @Command(name = "show", description = "Writes the files and prints the tables.")
  public int show(@Option(names = "--out", required = true) Path out) throws IOException {
    boolean counts = show(folder(out), folder(out).plan(planType));
    var doubts = Doubt.warning("", folder(out).points());
    if (!doubts.isEmpty()) {
      print(doubts + "\n");
    }
    return counts ? 0 : NOTHING_COUNTS;
  }

  /** Begins or resumes a series. A plan that can't be made is a mistake of the caller's. */
  final void begin(Path out, boolean resume, Supplier<P> planner) throws IOException {
    try {
      var plan = planner.get();
      folder(out).checkPlan(plan, resume);
      write(folder(out), plan);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), e.getMessage(), e);
    }
  }

  /** The point to be measured next; nothing when the series is done. */
  abstract Optional<Planned> next(SeriesFolder folder, P plan) throws IOException;

  /** The first of these that was not measured to its end. */
  static Optional<Planned> missing(SeriesFolder folder, List<Planned> points) throws IOException {
    for (var point : points) {
      if (folder.point(point.name()).isEmpty()) {
        return Optional.of(point);
      }
    }
    return Optional.empty();
  }

  /** Rewrites both files from the existing points. */
  abstract void write(SeriesFolder folder, P plan) throws IOException;

  /** Prints what was found, and returns whether anything counts. */
  abstract boolean show(SeriesFolder folder, P plan) throws IOException;

  final SeriesFolder folder(Path out) {
    return new SeriesFolder(out, kind);
  }
}
