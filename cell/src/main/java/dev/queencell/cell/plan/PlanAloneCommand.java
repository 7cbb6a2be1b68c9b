package dev.queencell.cell.plan;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code plan-alone}: the budget of a service that has a container to itself. */
@Command(
    name = "plan-alone",
    description = "Prints JVM flags for one service that may use all of this container's limits.",
    mixinStandardHelpOptions = true)
public final class PlanAloneCommand implements Runnable {
  @Spec private CommandSpec spec;

  @Parameters(paramLabel = "NAME", description = "broker, proxy or state")
  private String name;

  @Override
  public void run() {
    var out = spec.commandLine().getOut();
    out.print(PlanPrinter.jvm(JvmPlan.alone(name, Budget.Host.here())));
    out.flush();
  }
}
