package dev.queencell.cell.home;

import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The home directory of a cell (one installation), and the settings in its {@code cell.env} file.
 * Immutable.
 *
 * @param folder the directory's absolute path
 * @param settings the variables of {@code cell.env}
 */
public record CellHome(Path folder, Map<String, String> settings) {
  /** The processes of a cell, in the order of their start. */
  public static final List<String> UNITS = List.of("pg", "statepg", "state", "broker", "proxy");

  public CellHome {
    settings = Map.copyOf(settings);
  }

  /**
   * Reads a home.
   *
   * @throws IllegalArgumentException when there is no cell in the folder
   */
  public static CellHome read(Path folder) {
    var file = folder.toAbsolutePath().resolve("cell.env");
    try {
      return new CellHome(folder.toAbsolutePath(), SettingsFile.read(file));
    } catch (NoSuchFileException e) {
      throw new IllegalArgumentException("no cell in %s: it has no cell.env".formatted(folder), e);
    } catch (IOException e) {
      throw new IllegalStateException("can't read " + file + ": " + e, e);
    }
  }

  /** Whether the scripts have brought the cell up and not taken it down since. */
  public boolean isUp() {
    return Files.exists(folder.resolve("up"));
  }

  /** Whether the cell was restored from a backup, and has not taken over from its original. */
  public boolean isRehearsal() {
    return !get("REHEARSAL").isEmpty();
  }

  /** A setting of {@code cell.env} without its {@code QUEENCELL_}; empty when it is not there. */
  public String get(String name) {
    return settings.getOrDefault("QUEENCELL_" + name, "");
  }

  /** The headers that a call at the broker's port needs; none if this user can't read its token. */
  public Map<String, String> brokerHeaders() {
    try {
      return Map.of(
          "Authorization", "Bearer " + TextFile.secret(Path.of(get("BROKER_TOKEN_FILE"))));
    } catch (IOException e) {
      return Map.of();
    }
  }

  /** A setting that is a number; 0 when it is not there. */
  public double number(String name) {
    var text = get(name);
    return text.isEmpty() ? 0 : Double.parseDouble(text);
  }

  /** The port of a unit; 0 when there is none. */
  public int port(String unit) {
    var text = get("PORT_" + unit.toUpperCase(Locale.ROOT));
    return text.isEmpty() ? 0 : Integer.parseInt(text);
  }

  /** The units that this cell runs itself, in the order of their start. */
  public List<String> units() {
    return UNITS.stream().filter(unit -> !isExternal(unit)).toList();
  }

  /** Whether {@code pg} or {@code statepg} is a server that somebody else runs. */
  public boolean isExternal(String unit) {
    return get(unit.toUpperCase(Locale.ROOT) + "_MODE").equals("external");
  }

  /** Whether systemd keeps the processes; else the kit's own supervisors do. */
  public boolean runsUnderSystemd() {
    return get("CAP").equals("systemd");
  }

  /** The group of the whole cell below the root of the kernel's hierarchy; empty without one. */
  public String cgroup() {
    return get("CGROUP");
  }

  /** The unit's group below the root of the kernel's hierarchy; empty when there is none. */
  public String cgroup(String unit) {
    return get("CGROUP_" + unit.toUpperCase(Locale.ROOT));
  }
}
