package dev.queencell.cell.restore;

import dev.queencell.cell.backup.ArchiveFolder;
import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.output.Refusal;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The cell that a backup was taken of, and what a restored cell may have of it.
 *
 * <p>The original may still serve. So a restored cell is a <em>rehearsal</em>, which has nothing
 * that reaches beyond its home, or that production's clients reach. Only taking over switches that
 * on.
 *
 * @param cell its {@code cell.env}
 */
record Original(CellHome cell) {
  private static final List<String> SHAPE =
      List.of("CELL_SLUG", "CELL_CPUS", "CELL_MEM", "ENFORCE", "CAP_WANTED");
  private static final List<String> REACH =
      List.of(
          "PORT_BASE",
          "LISTEN",
          "LISTEN_BROKER",
          "BROKER_AUTH",
          "TLS_CERT",
          "TLS_KEY",
          "TARGETS",
          "ARCHIVE");
  private static final List<String> PORTS =
      List.of("pg", "statepg", "state", "broker", "proxy", "proxy_admin");

  /** The options of {@code up} that a rehearsal limits, each with the values that it takes. */
  private static final Map<String, String> REHEARSED =
      Map.of(
          "listen", "127(\\.\\d+){3}|::1|localhost",
          "listen-broker", "127(\\.\\d+){3}|::1|localhost",
          "targets", "off",
          "archive", "off",
          "pg", "embedded|system",
          "state-pg", "embedded");

  /** The settings that every restored cell begins with. */
  Map<String, String> shape() {
    var settings = settings(SHAPE);
    settings.put("PG_MODE", cell.get("PG_MODE").equals("system") ? "system" : "");
    return settings;
  }

  /**
   * @param options of {@code up}, by name; {@code port-base} also if the home remembers it
   */
  Map<String, String> rehearse(Map<String, String> options) {
    options.forEach((name, value) -> {
      if (!value.matches(REHEARSED.getOrDefault(name, ".*"))) {
        throw Refusal.ofOptions(
            "--%s would reach beyond the home of a rehearsal; leave it out, or add --take-over if this cell replaces its original"
                .formatted(name));
      }
    });
    int base = Integer.parseInt(options.getOrDefault("port-base", "0"));
    var taken = PORTS.stream().map(cell::port).toList();
    boolean overlaps =
        base == 0 || taken.stream().anyMatch(port -> port >= base && port < base + PORTS.size());
    // The source of one cluster has no proxy, and picks its ports itself.
    if (overlaps && !options.containsKey("source-of")) {
      throw Refusal.ofOptions(
          "a restored cell needs --take-over to replace its original, or for a rehearsal a --port-base that avoids the original's ports %s, where production's clients arrive"
              .formatted(taken));
    }
    return Map.of("REHEARSAL", "1");
  }

  /** The settings that options then override. */
  Map<String, String> takeOver(Map<String, String> options) {
    if (cell.isExternal("statepg") && !options.containsKey("state-pg")) {
      throw Refusal.ofOptions(
          "the original shared its tenant state with other cells, so --take-over needs --state-pg with that database's URL; --state-pg embedded goes on alone with the backup's copy");
    }
    var settings = settings(REACH);
    settings.put("REHEARSAL", "");
    return settings;
  }

  /** Shows that the archive's share is mounted; without it, folders would begin below its mount. */
  Optional<Path> archiveFolder() {
    return ArchiveFolder.of(cell).values().stream().findFirst();
  }

  private Map<String, String> settings(List<String> names) {
    var settings = new LinkedHashMap<String, String>();
    names.forEach(name -> settings.put(name, cell.get(name)));
    return settings;
  }
}
