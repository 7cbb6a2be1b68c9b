package dev.queencell.cell.plan;

import dev.queencell.cell.output.Subcommand;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * The subcommand {@code plan-alone}, which prints the JVM flags for one service that has a
 * container to itself.
 */
@Command(
    name = "plan-alone",
    description = "Prints JVM flags for one service that may use all of this container's limits.")
public final class PlanAloneCommand extends Subcommand implements Runnable {

  @Parameters(paramLabel = "NAME", description = "broker, proxy or state")
  private String name;

  @Override
  public void run() {
    var settings = System.getenv();
    boolean hasNativeTls =
        name.equals("proxy")
            && !settings.getOrDefault("QUEEN_PROXY_TLS_CERT", "").isEmpty()
            && !settings.getOrDefault("QUEENCELL_NATIVE_TLS", "").matches("(?i)false|0|no|off");
    print(PlanPrinter.jvm(JvmPlan.alone(name, Budget.Host.here(), hasNativeTls)));
  }
}
