package dev.queencell.cell.backup;

import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.output.DecidingCommand;
import dev.queencell.cell.process.ServiceUser;
import java.nio.file.Path;
import java.time.Duration;
import picocli.CommandLine.Option;

/** The options of every step that reaches a home's archive. */
abstract class HomeStep extends DecidingCommand {
  @Option(names = "--home", required = true, paramLabel = "DIR", description = "the cell's home")
  Path homeFolder;

  @Option(
      names = "--user",
      required = true,
      paramLabel = "NAME",
      description = "the user that runs the services")
  private String user;

  @Option(
      names = "--share-seconds",
      required = true,
      paramLabel = "S",
      description = "the timeout for the archive's network share")
  private int shareSeconds;

  final CellHome home() {
    return CellHome.read(homeFolder);
  }

  final Share share() {
    return new Share(ServiceUser.named(user), Duration.ofSeconds(shareSeconds));
  }
}
