package dev.queencell.cell.restore;

import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.home.SettingsFile;
import dev.queencell.cell.output.DecidingCommand;
import dev.queencell.cell.output.Decision;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommand {@code role}, which prints what a restored cell gets of its {@link Original}. */
@Command(
    name = "role",
    description = "Prints the settings of a restored cell, as a rehearsal or as a replacement.")
public final class RoleCommand extends DecidingCommand {
  @Parameters(paramLabel = "FILE", description = "the original's cell.env")
  private Path file;

  @Option(names = "--restores", description = "the home is new")
  private boolean restores;

  @Option(names = "--take-over")
  private boolean takesOver;

  @Option(names = "--given", paramLabel = "NAME=VALUE", description = "an option of up")
  private Map<String, String> options = new LinkedHashMap<>();

  @Override
  protected Decision decide() throws IOException {
    var original = new Original(new CellHome(file.getParent(), SettingsFile.read(file)));
    var settings = new LinkedHashMap<>(restores ? original.shape() : Map.of());
    settings.putAll(takesOver ? original.takeOver(options) : original.rehearse(options));
    var decision = new Decision();
    settings.forEach((name, value) -> decision.set("QUEENCELL_" + name, value));
    return decision.set("ARCHIVE_FOLDER", takesOver ? original.archiveFolder().orElse(null) : null);
  }
}
