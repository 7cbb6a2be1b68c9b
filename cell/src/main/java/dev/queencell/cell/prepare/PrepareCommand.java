package dev.queencell.cell.prepare;

import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.output.Subcommand;
import dev.queencell.cell.plan.Budget;
import dev.queencell.cell.plan.CellPlan;
import dev.queencell.cell.postgres.ConnectionOptions;
import dev.queencell.cell.postgres.ExistingServer;
import dev.queencell.cell.postgres.PostgresBinaries;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The subcommand {@code prepare}, which sets up everything that a cell needs before its first
 * process starts: PostgreSQL, settings and control groups. All steps share one JVM, since starting
 * a JVM takes longer than a step. What already exists is only brought up to date.
 */
@Command(
    name = "prepare",
    description = {
      "Prepares a cell's home as its cell.env specifies. Prints a line 'VALUE|NOTE'",
      "after each step. The first VALUE is PostgreSQL's bin directory. VALUE is empty after the",
      "check of each existing server, and after the databases are prepared. The last VALUE is",
      "the mechanism that enforces the caps."
    })
public final class PrepareCommand extends Subcommand implements Runnable {
  /** After so long the driver leaves a frozen host for the next one. */
  private static final int SILENCE_S_MAX = 10;

  @Option(names = "--home", required = true, paramLabel = "DIR", description = "the cell's home")
  private Path folder;

  @Option(
      names = "--disposable",
      description = "the data is deleted when the cell stops, so PostgreSQL never calls fsync")
  private boolean isDisposable;

  @Override
  public void run() {
    var home = CellHome.read(folder);
    boolean isSystems = home.get("PG_MODE").equals("system");
    var binaries =
        isSystems ? new PostgresBinaries(Path.of(home.get("PG_BIN"))) : PostgresBinaries.install();
    int major = isSystems ? binaries.major() : PostgresBinaries.packagedMajor();
    printStep(
        binaries.bin().toString(),
        "PostgreSQL " + major + (isSystems ? " in " + binaries.bin() : ", from the jar"));
    if (home.isExternal("pg")) {
      printStep("", existingServer(home, "PG", "the messages"));
    }
    if (home.isExternal("statepg")) {
      printStep("", existingServer(home, "STATEPG", "the tenant state"));
    }

    var budget = Budget.of(home.number("CELL_CPUS"), home.number("CELL_MEM"), Budget.Host.here());
    var plan = CellPlan.of(budget);
    plan.writeServices(home.folder().resolve("conf"));
    printStep("", new Servers(home, binaries, major, plan, isDisposable).prepare());

    var cap = CellCap.make(home);
    printStep(cap.how(), cap.why());
  }

  private static String existingServer(CellHome home, String key, String contents) {
    try {
      var source = ConnectionOptions.source(home, key);
      source.setSocketTimeout(SILENCE_S_MAX);
      return ExistingServer.check(source);
    } catch (IllegalStateException e) {
      var hosts = home.get(key + "_JDBC_URL").split("/", -1)[2];
      throw new IllegalStateException(
          "%s can't hold %s: %s".formatted(hosts, contents, e.getMessage()), e);
    }
  }

  private void printStep(String value, String note) {
    print(value + "|" + note.replace('\n', ' ') + "\n");
  }
}
