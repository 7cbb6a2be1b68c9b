package dev.queencell.chaos;

import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.output.Subcommand;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code chaos.jar witness}: runs the checking clients ({@link Witnesses}) beside a load, while
 * another program injects the faults.
 */
@Command(
    name = "witness",
    description = {
      "Runs the verifying clients until a process ends, and prints their verdicts;"
          + " exits 3 if one fails.",
      "The cell needs the tenants of the loader."
    })
public final class WitnessCommand extends Subcommand implements Callable<Integer> {
  private static final int VERDICT_FAILS = 3;

  @Option(names = "--home", required = true, description = "The cell's home.")
  private Path home;

  @Option(names = "--out", required = true, description = "Folder of the clients' files.")
  private Path out;

  @Option(names = "--until-pid", required = true, description = "The load's process id.")
  private long loadPid;

  @Option(names = "--recovery-ms", required = true, description = "The timeout for each verdict.")
  private long recoveryMs;

  @Override
  public Integer call() throws IOException, InterruptedException {
    ChaosCommand.endWithParent();
    long beganEpochMs = System.currentTimeMillis();
    try (var witnesses = new Witnesses(CellHome.read(home), out, true)) {
      witnesses.start();
      ProcessHandle.of(loadPid).ifPresent(load -> load.onExit().join());
      var verdicts = witnesses.judge(Duration.ofMillis(recoveryMs), beganEpochMs);
      verdicts.forEach(verdict -> print(verdict.witness() + ": " + verdict.text() + "\n"));
      return verdicts.stream().allMatch(WitnessVerdict::passes) ? 0 : VERDICT_FAILS;
    }
  }
}
