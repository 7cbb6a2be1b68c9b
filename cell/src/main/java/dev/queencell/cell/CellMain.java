package dev.queencell.cell;

import dev.queencell.cell.backup.ArchiveCommand;
import dev.queencell.cell.backup.BackupCommand;
import dev.queencell.cell.cgroup.CgroupCommand;
import dev.queencell.cell.output.Program;
import dev.queencell.cell.plan.PlanAloneCommand;
import dev.queencell.cell.plan.PlanCommand;
import dev.queencell.cell.postgres.PgCommand;
import dev.queencell.cell.prepare.PrepareCommand;
import dev.queencell.cell.prepare.UpgradeCommand;
import dev.queencell.cell.restore.ReplayCommand;
import dev.queencell.cell.restore.RestoreCommand;
import dev.queencell.cell.restore.RoleCommand;
import dev.queencell.cell.sql.SqlCommand;
import dev.queencell.cell.status.StatusCommand;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * Entry point of {@code cell.jar}, the command-line tool that plans, prepares and inspects the
 * resources of a cell (one installation).
 */
@Command(
    name = "cell.jar",
    description = "Plans, prepares and inspects the resources of a Queen Cell.",
    mixinStandardHelpOptions = true)
public final class CellMain extends Program {
  private static final List<Class<?>> SUBCOMMANDS =
      List.of(
          PlanCommand.class,
          PlanAloneCommand.class,
          PrepareCommand.class,
          UpgradeCommand.class,
          RestoreCommand.class,
          ReplayCommand.class,
          RoleCommand.class,
          ArchiveCommand.class,
          BackupCommand.class,
          CgroupCommand.class,
          PgCommand.class,
          SqlCommand.class,
          StatusCommand.class);

  public static void main(String[] args) {
    run(commandLine(args), args);
  }

  /** The command line, as {@link #main} runs it; tests give it their own writers. */
  static CommandLine commandLine(String... args) {
    return commandLine(new CellMain(), SUBCOMMANDS, args);
  }
}
