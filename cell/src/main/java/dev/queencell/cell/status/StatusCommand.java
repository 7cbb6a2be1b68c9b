package dev.queencell.cell.status;

import dev.queencell.cell.cgroup.Detection;
import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.output.Subcommand;
import dev.queencell.platform.Json;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * The subcommand {@code status}, which prints a cell's status; its exit code shows whether the cell
 * is healthy.
 */
@Command(
    name = "status",
    description = {
      "Prints a cell's current caps, its processes and its settings.",
      "Exits with 0 if the cell is healthy, 3 if it is unhealthy, and 4 if it is not running."
    })
public final class StatusCommand extends Subcommand implements Callable<Integer> {

  @Option(names = "--home", required = true, paramLabel = "DIR", description = "the cell's home")
  private Path folder;

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Option(
      names = "--summary",
      description = "for a healthy cell, print only the summary that up shows")
  private boolean summary;

  @Option(
      names = "--answer-seconds",
      defaultValue = "5",
      paramLabel = "S",
      description = "how long each process may take to respond; default ${DEFAULT-VALUE}")
  private int responseSeconds;

  @Override
  public Integer call() throws InterruptedException {
    var home = CellHome.read(folder);
    if (responseSeconds < 1) {
      throw new ParameterException(
          spec.commandLine(),
          "--answer-seconds is %d; it takes at least 1".formatted(responseSeconds));
    }
    // After an up, the warm-up uses all of a small cap, and delays the first responses.
    var deadline = Duration.ofSeconds(responseSeconds).multipliedBy(summary ? 4 : 1);
    var status = new StatusReader(home, Detection.present(), deadline).read();
    if (json) {
      print(Json.indented(StatusJson.of(status)) + "\n");
    } else {
      print(summary ? StatusText.summary(status) : StatusText.of(status));
    }
    return summary ? status.exitCodeOfProcesses() : status.exitCode();
  }
}
