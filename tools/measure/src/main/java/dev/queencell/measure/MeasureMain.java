package dev.queencell.measure;

import dev.queencell.cell.api.Api;
import dev.queencell.cell.output.Program;
import dev.queencell.measure.sample.QuietCommand;
import dev.queencell.measure.sample.SampleCommand;
import dev.queencell.measure.series.CapacityCommand;
import dev.queencell.measure.series.CompareCommand;
import dev.queencell.measure.series.LadderCommand;
import dev.queencell.measure.summary.SummaryCommand;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * Entry point of {@code measure.jar}, the command-line tool that samples a cell's resource use
 * during benchmarks, and summarises and compares the results.
 */
@Command(
    name = "measure.jar",
    description = "Samples a cell, and summarises and compares measurements.",
    mixinStandardHelpOptions = true)
public final class MeasureMain extends Program {
  private static final List<Class<?>> SUBCOMMANDS =
      List.of(
          QuietCommand.class,
          SampleCommand.class,
          SummaryCommand.class,
          LadderCommand.class,
          CapacityCommand.class,
          CompareCommand.class);

  public static void main(String[] args) {
    Api.allowHostHeader();
    run(commandLine(args), args);
  }

  /** The command line, as {@link #main} runs it; tests give it their own writers. */
  static CommandLine commandLine(String... args) {
    return commandLine(new MeasureMain(), SUBCOMMANDS, args);
  }
}
