package dev.queencell.cell.postgres;

import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.output.Subcommand;
import dev.queencell.cell.process.ServiceUser;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The command group {@code pg}, whose subcommands install PostgreSQL, empty the broker's database
 * and set passwords.
 */
@Command(
    name = "pg",
    description = "Installs PostgreSQL, empties databases, sets passwords.",
    subcommands = PgEmptyCommand.class)
public final class PgCommand extends Subcommand {
  @Command(
      name = "install",
      description = "Unpacks PostgreSQL if needed, and prints the directory of its binaries.",
      mixinStandardHelpOptions = true)
  void install(
      @Option(
              names = "--into",
              paramLabel = "DIR",
              description =
                  "where to install, one subdirectory per version; default $QUEENCELL_CACHE or the user's cache")
          Path into) {
    var binaries = into == null ? PostgresBinaries.install() : PostgresBinaries.install(into);
    print(binaries.bin() + "\n");
  }

  /** Tells a restore the version of the tools that it needs. */
  @Command(
      name = "major",
      description = "Prints the major version of the bundled PostgreSQL.",
      mixinStandardHelpOptions = true)
  void major() {
    print(PostgresBinaries.packagedMajor() + "\n");
  }

  /** Each superuser gets the password in the home's file. */
  @Command(
      name = "password",
      description = "Sets the passwords of a cell's own running servers.",
      mixinStandardHelpOptions = true)
  void password(
      @Option(
              names = "--home",
              required = true,
              paramLabel = "DIR",
              description = "the cell's home")
          Path folder,
      @Parameters(arity = "1..2", paramLabel = "UNIT", description = "pg or statepg")
          List<String> units) {
    var home = CellHome.read(folder);
    var binaries = new PostgresBinaries(Path.of(home.get("PG_BIN")));
    for (var unit : units) {
      var key = unit.toUpperCase(Locale.ROOT);
      try {
        new PostgresCluster(binaries, ServiceUser.resolve(), home.folder().resolve(unit))
            .setPassword(ConnectionOptions.source(home, key));
      } catch (IOException | SQLException e) {
        var file = Path.of(home.get(key + "_PASSWORD_FILE"));
        throw new IllegalStateException(
            "%s did not get the password in %s: %s".formatted(unit, file, e.getMessage()), e);
      }
    }
  }
}
