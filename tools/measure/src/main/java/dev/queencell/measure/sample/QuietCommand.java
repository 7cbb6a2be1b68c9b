package dev.queencell.measure.sample;

import dev.queencell.cell.output.Subcommand;
import dev.queencell.measure.file.JsonFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code measure.jar quiet}: checks briefly whether other programs use this machine, so that no
 * benchmark is run beside them. Exits 0 when it is quiet and 3 when it is not.
 */
@Command(
    name = "quiet",
    description = "Checks whether the machine is quiet enough to measure a point; exits 3 if not.")
public final class QuietCommand extends Subcommand implements Callable<Integer> {
  private static final int NOT_QUIET = 3;

  @Option(names = "--home", required = true, description = "The cell's home.")
  private Path home;

  @Option(names = "--point-pid", required = true, description = "The caller's process id.")
  private long pointPid;

  @Option(names = "--report", required = true, description = "File for the findings.")
  private Path report;

  @Option(names = "--forced", description = "The point is measured even on a busy machine.")
  private boolean forced;

  @Option(
      names = "--look-ms",
      defaultValue = "2000",
      description = "Length of the check; default 2000 ms.")
  private long lookMs;

  @Override
  public Integer call() throws IOException, InterruptedException {
    var cell = SampledCell.at(home);
    var before = Neighbours.snapshot(cell, System.nanoTime());
    Thread.sleep(lookMs);
    var after = Neighbours.snapshot(cell, System.nanoTime());
    int cpus = Runtime.getRuntime().availableProcessors();
    var seen = Neighbours.between(before, after, cpus, pointPid);
    JsonFile.write(report, seen.json(forced));
    print(seen.text() + "\n");
    return seen.isQuiet() ? 0 : NOT_QUIET;
  }
}
