package dev.queencell.measure.summary;

import dev.queencell.cell.output.Subcommand;
import dev.queencell.measure.file.JsonFile;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.sample.SampleFile;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code measure.jar summary}: summarises one benchmark run in {@code RUN-ID.summary.json}, and
 * prints it as a table. Exits with 4 when one of the {@link Thresholds} is crossed.
 */
@Command(name = "summary", description = "Merges the files of one load test into its summary.")
public final class SummaryCommand extends Subcommand implements Callable<Integer> {
  private static final int THRESHOLD_CROSSED = 4;

  @Option(names = "--out", required = true, description = "Folder of the record.")
  private Path out;

  @Option(names = "--run-id", required = true, description = "Name of the run.")
  private String runId;

  @Option(names = "--brief", description = "Print only delivery, CPU and latency.")
  private boolean brief;

  @Mixin private Thresholds thresholds;

  @Override
  public Integer call() throws IOException {
    var counters = ServiceCounters.read(out.resolve(runId + ".metrics.csv"));
    var threads = SampleFile.THREADS.read(out, runId);
    var summary = Summary.of(Point.recorded(out, runId), counters, threads);
    var point = Point.of(runId, summary);
    summary.set("thresholds", Json.mapper().valueToTree(thresholds.check(point)));
    JsonFile.write(out.resolve(runId + ".summary.json"), summary);
    print(brief ? PointTable.renderBriefly(point) : PointTable.render(point));
    return Thresholds.crossed(point).isEmpty() ? 0 : THRESHOLD_CROSSED;
  }
}
