package dev.queencell.loader.options;

import dev.queencell.cell.home.CellHome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * The home directory of a cell (a queue installation), with the settings in its {@code cell.env}
 * that serve as the loader's defaults: addresses, the location of the admin token, and the resource
 * limits. Without a cell, the directory is the working directory and there are no settings.
 */
public record Home(Path directory, Map<String, String> settings) {

  /** Where the cell lives. */
  public static final Option<String> HOME =
      Option.any(
          "home",
          "a directory",
          "the cell's data directory, whose cell.env supplies defaults (default: QUEENCELL_HOME, else"
              + " ./.cell)");

  /**
   * Reads the home that the options or the environment name.
   *
   * @throws BadOptionException when a home was named and holds no readable {@code cell.env}
   */
  public static Home find(Options options, Map<String, String> environment) {
    var directory = Path.of(options.get(HOME, environment.getOrDefault("QUEENCELL_HOME", ".cell")));
    if (!options.isGiven(HOME) && !Files.isRegularFile(directory.resolve("cell.env"))) {
      return new Home(Path.of(""), Map.of());
    }
    try {
      return new Home(directory, CellHome.read(directory).settings());
    } catch (IllegalArgumentException | IllegalStateException e) {
      throw new BadOptionException(
          "-home is '%s'; it takes the home of a cell, with a readable cell.env in it"
              .formatted(directory));
    }
  }

  /** The file of the tenants' keys, unless this option names another. */
  public Path tenantsFile(Options options, Option<String> option) {
    return Path.of(options.get(option, directory.resolve("tenants.json").toString()));
  }

  /** A value; the fallback, which may be null, when the cell has no such setting. */
  public String get(String key, String fallback) {
    var value = settings.get(key);
    return value == null || value.isEmpty() ? fallback : value;
  }
}
