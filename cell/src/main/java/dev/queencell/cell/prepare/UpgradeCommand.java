package dev.queencell.cell.prepare;

import dev.queencell.cell.output.DecidingCommand;
import dev.queencell.cell.output.Decision;
import dev.queencell.cell.postgres.PostgresBinaries;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The subcommand {@code upgrade}, which prints the next steps of an {@link Upgrade}. */
@Command(
    name = "upgrade",
    description = {
      "Prints the migrations that other jars would apply to a home's data, and whether to copy it",
      "first. Fails when the jars are older than the data. Changes nothing."
    })
public final class UpgradeCommand extends DecidingCommand {

  @Option(names = "--home", required = true, paramLabel = "DIR", description = "the cell's home")
  private Path home;

  @Option(
      names = "--broker",
      required = true,
      paramLabel = "JAR",
      description = "the new broker jar")
  private Path broker;

  @Option(
      names = "--state",
      required = true,
      paramLabel = "JAR",
      description = "the new tenant-state jar")
  private Path state;

  @Option(
      names = "--embedded",
      paramLabel = "DIR",
      description = "a data directory that this jar's PostgreSQL must be able to open")
  private List<Path> embedded = List.of();

  @Option(
      names = "--copy",
      arity = "3",
      paramLabel = "MIB",
      description =
          "for the rollback copy: the data's size, the free space, and the space that the cell needs")
  private long[] copy;

  @Override
  protected Decision decide() throws IOException {
    var room = copy == null ? null : new Upgrade.Room(copy[0], copy[1], copy[2]);
    var upgrade = Upgrade.of(home, broker, state, room);
    for (var data : embedded) {
      Servers.requireRelease(data, PostgresBinaries.packagedMajor());
    }
    return new Decision()
        .set("CHANGES", String.join("\n", upgrade.changes()))
        .set("DROPS_COPY", upgrade.dropsCopy())
        .set("COPY_MB", upgrade.makesCopy() ? room.copyMb() : null);
  }
}
