package dev.queencell.chaos;

import dev.queencell.cell.api.Api;
import dev.queencell.cell.output.Program;
import dev.queencell.chaos.relay.RelayCommand;
import java.util.List;
import picocli.CommandLine.Command;

/**
 * Entry point of {@code chaos.jar}, which the scripts that inject faults call. It is not shipped.
 */
@Command(
    name = "chaos.jar",
    description = "Controls and verifies fault-injection runs.",
    mixinStandardHelpOptions = true)
public final class ChaosMain extends Program {
  private static final List<Class<?>> SUBCOMMANDS =
      List.of(ChaosCommand.class, WitnessCommand.class, RelayCommand.class);

  public static void main(String[] args) {
    Api.allowHostHeader();
    run(commandLine(new ChaosMain(), SUBCOMMANDS, args), args);
  }
}
