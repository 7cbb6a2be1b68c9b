package dev.queencell.cell.plan;

import dev.queencell.cell.output.Subcommand;
import dev.queencell.platform.Json;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The subcommand {@code plan}, which prints how a cell's CPUs and memory are divided among its
 * processes, or the settings of one process.
 */
@Command(
    name = "plan",
    description = {
      "Divides a cell's CPUs and memory among its processes.",
      "Without a format option, prints how the memory is divided."
    })
public final class PlanCommand extends Subcommand implements Runnable {

  @Option(
      names = "--cpus",
      required = true,
      paramLabel = "N",
      description = "CPUs of the whole cell, fractions allowed; 0 = no cap")
  private double cpus;

  @Option(
      names = "--mem",
      required = true,
      paramLabel = "GIB",
      description = "memory of the whole cell in GiB, fractions allowed; 0 = no cap")
  private double memoryGib;

  @ArgGroup private Format format = new Format();

  /** The mutually exclusive options that choose the output format of {@code plan}. */
  private static final class Format {
    @Option(names = "--json", description = "print the whole plan as JSON")
    private boolean json;

    @Option(names = "--explain", description = "print every number with its reason")
    private boolean explain;

    @Option(
        names = "--postgres",
        description = "print postgresql.conf lines for the messages' server")
    private boolean postgres;

    @Option(
        names = "--statepg",
        description = "print postgresql.conf lines for the tenant state's server")
    private boolean tenantState;

    @Option(
        names = "--jvm",
        paramLabel = "NAME",
        description = "print the JVM flags of broker, proxy or state, one per line")
    private String jvm;

    @Option(
        names = "--env",
        arity = "0..1",
        fallbackValue = "broker",
        paramLabel = "NAME",
        description = "print KEY=VALUE lines for broker (default), proxy or state")
    private String environment;
  }

  @Override
  public void run() {
    var plan = CellPlan.of(Budget.of(cpus, memoryGib, Budget.Host.here()));
    var printer = new PlanPrinter(plan);
    if (format.json) {
      print(Json.indented(printer.json()) + "\n");
    } else if (format.explain) {
      print(printer.explain());
    } else if (format.postgres) {
      print(PlanPrinter.postgres(plan.messages()));
    } else if (format.tenantState) {
      print(PlanPrinter.postgres(plan.tenantState()));
    } else if (format.jvm != null) {
      print(PlanPrinter.jvm(plan.jvm(format.jvm)));
    } else if (format.environment != null) {
      print(printer.environment(format.environment));
    } else {
      print(printer.summary());
    }
  }
}
