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
 * The subcommand {@code pg password}, which sets the superuser passwords of a queue installation's
 * own running PostgreSQL servers from its password files.
 */
@Command(name = "password", description = "Sets the passwords of a cell's own running servers.")
final class PgPasswordCommand extends Subcommand implements Runnable {

  @Option(names = "--home", required = true, paramLabel = "DIR", description = "the cell's home")
  private Path folder;

  @Parameters(arity = "1..2", paramLabel = "UNIT", description = "pg or statepg")
  private List<String> units;

  @Override
  public void run() {
    var home = CellHome.read(folder);
    var binaries = new PostgresBinaries(Path.of(home.get("PG_BIN")));
    for (var unit : units) {
      var key = unit.toUpperCase(Locale.ROOT);
      var file = Path.of(home.get(key + "_PASSWORD_FILE"));
      try {
        new PostgresCluster(binaries, ServiceUser.resolve(), home.folder().resolve(unit))
            .setPassword(
                ConnectionOptions.source(
                    home.get(key + "_JDBC_URL"), home.get(key + "_USER"), file));
      } catch (IOException | SQLException e) {
        throw new IllegalStateException(
            "%s did not get the password in %s: %s".formatted(unit, file, e.getMessage()), e);
      }
    }
  }
}
