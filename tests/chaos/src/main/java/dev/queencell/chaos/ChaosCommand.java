package dev.queencell.chaos;

import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.output.Subcommand;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code chaos.jar conduct}: controls a fault-injection run of {@code tests/chaos.sh}. The script
 * has validated the options, and executes this command's requests to start or signal processes
 * ({@link ScriptStage}). The last request is {@code exit STATUS}, {@code die REASON} or {@code
 * die_of RUN-ID REASON}.
 */
@Command(name = "conduct", description = "Controls the fault injection for tests/chaos.sh.")
public final class ChaosCommand extends Subcommand implements Callable<Integer> {
  private static final int DRAWN_SEED_BOUND = 32_768;

  @Option(names = "--home", required = true)
  private Path home;

  @Option(names = "--out", required = true)
  private Path out;

  @Option(names = "--began-ms", required = true, description = "When the script began.")
  private long beganEpochMs;

  @Option(names = "--faults", split = ",", required = true)
  private List<String> faults;

  @Option(names = "--modes", split = ",", required = true)
  private List<String> modes;

  @Option(names = "--rate", required = true)
  private int ratePerSec;

  @Option(
      names = "--minutes",
      description = "Minutes of random faults; by default each fault is injected once.")
  private int minutes;

  @Option(names = "--seed")
  private int seed = ThreadLocalRandom.current().nextInt(DRAWN_SEED_BOUND);

  @Option(names = "--slot", required = true)
  private int slotS;

  @Option(names = "--hold", required = true)
  private int holdS;

  @Option(names = "--long", required = true)
  private int longS;

  @Option(names = "--recovery", required = true)
  private int recoveryS;

  @Option(names = "--patience", defaultValue = "1", description = "Multiplies all timeouts.")
  private int patience;

  @Override
  public Integer call() throws InterruptedException {
    endWithParent();
    var plan =
        new ChaosPlan(faults, modes, ratePerSec, minutes, seed, slotS, holdS, longS, recoveryS);
    var replies = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    var requests = spec.commandLine().getOut();
    try (var stage =
        new ScriptStage(CellHome.read(home), out, beganEpochMs, patience, requests, replies)) {
      try {
        stage.send("exit " + new ChaosRun(plan, stage, new Events(out, beganEpochMs, stage)).run());
      } catch (ChaosRun.Abort e) {
        stage.send((e.runId.isEmpty() ? "die " : "die_of " + e.runId + " ") + e.getMessage());
      } catch (IOException e) {
        stage.send("die " + e.getMessage());
      }
    }
    return 0;
  }

  /** So that a killed script leaves no witness client behind that pushes for ever. */
  static void endWithParent() {
    var _ =
        ProcessHandle.current()
            .parent()
            .map(script -> script.onExit().thenRun(() -> Runtime.getRuntime().halt(1)));
  }
}
