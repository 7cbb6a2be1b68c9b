package dev.queencell.cell.prepare;

import dev.queencell.cell.output.Subcommand;
import dev.queencell.cell.postgres.PostgresBinaries;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.zip.ZipException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The subcommand {@code upgrade}, which compares the jars that last ran in a cell with the new
 * ones. It prints the migrations that would be applied, and fails if a new jar lacks one that was
 * applied.
 */
@Command(
    name = "upgrade",
    description = {
      "Prints the migrations that other jars would apply to a home's data, and nothing when there",
      "are none. Fails when the jars are older than the data. Changes nothing."
    })
public final class UpgradeCommand extends Subcommand implements Callable<Void> {

  @Option(names = "--home", required = true, paramLabel = "DIR", description = "the cell's home")
  private Path home;

  @Option(names = "--broker", required = true, paramLabel = "JAR", description = "is to run")
  private Path broker;

  @Option(names = "--state", required = true, paramLabel = "JAR", description = "is to run")
  private Path state;

  @Option(
      names = "--embedded",
      paramLabel = "DIR",
      description = "a data directory that the PostgreSQL of this jar is to open")
  private List<Path> embedded = List.of();

  @Override
  public Void call() throws IOException {
    for (var data : embedded) {
      Servers.requireRelease(data, PostgresBinaries.packagedMajor());
    }
    print(
        changes("messages", "broker.jar", Release.read(broker))
            + changes("tenant state", "state-db.jar", Release.read(state)));
    return null;
  }

  private String changes(String data, String jar, Release next) throws IOException {
    Release last;
    try {
      last = Release.read(home.resolve("lib").resolve(jar));
    } catch (NoSuchFileException | ZipException e) {
      return "upgrade of the %s from an unknown release to %s: the missing migrations up to V%d%n"
          .formatted(data, next.name(), next.migrations().lastKey());
    }
    var unknown = last.beyond(next);
    if (!unknown.isEmpty()) {
      throw new IllegalStateException(
          ("the data in %s is newer than this release, %s, which lacks migration %s of the %s;"
                  + " run %s or a later release")
              .formatted(home, next.name(), unknown.getLast(), data, last.name()));
    }
    var added = next.beyond(last);
    return added.isEmpty()
        ? ""
        : "upgrade of the %s from %s to %s: %s%n"
            .formatted(data, last.name(), next.name(), String.join(", ", added));
  }
}
