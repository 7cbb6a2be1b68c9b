package dev.queencell.cell.prepare;

import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.plan.CellPlan;
import dev.queencell.cell.postgres.PostgresBinaries;
import dev.queencell.cell.postgres.PostgresCluster;
import dev.queencell.cell.process.ServiceUser;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Prepares the PostgreSQL servers that a queue installation runs itself, before they start:
 * initialises their data directories and writes their settings.
 *
 * @param major the major version of the binaries
 * @param isDisposable whether the data need not survive a power cut
 */
record Servers(
    CellHome home, PostgresBinaries binaries, int major, CellPlan plan, boolean isDisposable) {
  /**
   * The commit that needs a new WAL file fills the file with zeros and syncs it, while all tenants
   * wait. A file of 4 MiB takes a quarter of the time of PostgreSQL's default.
   */
  private static final String SMALL_WAL_FILES = "--wal-segsize=4";

  /** How PostgreSQL's programs mark a complaint. */
  private static final Pattern COMPLAINT = Pattern.compile("FATAL|PANIC|ERROR|error: ");

  /** Initialises the data directories that are not there, and writes the settings of all. */
  String prepare() {
    var user = ServiceUser.resolve();
    var prepared =
        home.units().stream()
            .filter(unit -> unit.endsWith("pg"))
            .map(unit -> new PostgresCluster(binaries, user, home.folder().resolve(unit)))
            .map(cluster -> CompletableFuture.supplyAsync(() -> prepare(cluster)))
            .toList();
    try {
      // Waits for all, so that nothing still writes after a failure.
      CompletableFuture.allOf(prepared.toArray(CompletableFuture[]::new)).join();
    } catch (CompletionException e) {
      throw new IllegalStateException(e.getCause().getMessage(), e);
    }
    return prepared.stream().map(CompletableFuture::join).collect(Collectors.joining(", "));
  }

  private String prepare(PostgresCluster cluster) {
    boolean isNew = !cluster.exists();
    var unit = cluster.data().getFileName().toString();
    var key = unit.toUpperCase(Locale.ROOT);
    try {
      if (isNew) {
        var url = home.get(key + "_JDBC_URL");
        cluster.initialise(
            home.get(key + "_USER"),
            TextFile.secret(Path.of(home.get(key + "_PASSWORD_FILE"))),
            List.of(url.substring(url.lastIndexOf('/') + 1)),
            isDisposable
                ? new String[] {SMALL_WAL_FILES, "--no-sync"}
                : new String[] {SMALL_WAL_FILES});
      } else {
        requireRelease(cluster.data(), major);
      }
      cluster.configure(settings(unit, cluster));
    } catch (IOException | IllegalStateException e) {
      throw new IllegalStateException(
          "%s could not be prepared: %s (%d MiB free there)"
              .formatted(unit, reason(e), home.folder().toFile().getUsableSpace() >> 20),
          e);
    }
    return unit + (isNew ? " is new" : " kept its data");
  }

  /** initdb prints all its steps; the first error among them is the reason. */
  private static String reason(Exception e) {
    var lines = (e instanceof IOException ? e.toString() : e.getMessage()).lines().toList();
    return lines.stream().filter(COMPLAINT.asPredicate()).findFirst().orElse(lines.getLast());
  }

  private Map<String, String> settings(String unit, PostgresCluster cluster) {
    var settings = plan.serverSettings(unit);
    settings.put("listen_addresses", "127.0.0.1");
    settings.put("port", Integer.toString(home.port(unit)));
    settings.put("unix_socket_directories", "");
    settings.put("log_line_prefix", "%m [%p] %d ");
    if (isDisposable) {
      settings.put("fsync", "off");
    }
    if (unit.equals("pg") && home.get("PGSS").equals("1")) {
      settings.put("shared_preload_libraries", "pg_stat_statements");
      settings.put("pg_stat_statements.track", "all");
    }
    // The plan is written for the release in the jar.
    if (major != PostgresBinaries.packagedMajor()) {
      cluster.unknownAmong(settings.keySet()).forEach(settings::remove);
    }
    return settings;
  }

  /** A data directory opens only with the release that made it. */
  static void requireRelease(Path data, int major) throws IOException {
    var made = Files.readString(data.resolve("PG_VERSION")).strip();
    if (!made.equals(Integer.toString(major))) {
      throw new IllegalArgumentException(
          ("the data in %1$s was created by PostgreSQL %2$s and this cell would run %3$d; run it with"
                  + " PostgreSQL %2$s installed and --pg system, and then see"
                  + " docs/operators/upgrading.md to change the version")
              .formatted(data, made, major));
    }
  }
}
