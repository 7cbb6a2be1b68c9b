package dev.queencell.cell.status;

import static dev.queencell.platform.process.ProcessStat.PROC;

import dev.queencell.cell.cgroup.Cgroups;
import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.status.CellStatus.Caps;
import dev.queencell.cell.status.CellStatus.Disk;
import dev.queencell.cell.status.CellStatus.UnitStatus;
import dev.queencell.platform.Resources;
import dev.queencell.platform.process.KernelFile;
import dev.queencell.platform.process.ProcFs;
import dev.queencell.platform.process.ProcessStat;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/**
 * Collects a queue installation's status from all its processes in parallel. CPU usage comes from
 * two samples a short interval apart, while most health checks run.
 */
record StatusReader(CellHome home, Optional<Cgroups> cgroups, Duration responseDeadline) {
  /** Long enough for a percentage of whole clock ticks, short enough to wait for. */
  private static final long CPU_WINDOW_MS = 400;

  CellStatus read() throws InterruptedException {
    // Not virtual threads: those that load classes at once can pin all carriers, and deadlock.
    try (var http = new HttpHealth(responseDeadline);
        var checks = Executors.newCachedThreadPool()) {
      var pg = checks.submit(() -> PostgresView.read(home, "PG", responseDeadline));
      var statePg = checks.submit(() -> PostgresView.read(home, "STATEPG", responseDeadline));
      var health = new HashMap<String, Callable<Health>>();
      health.put("pg", () -> pg.get().health());
      health.put("statepg", () -> statePg.get().health());
      health.put("state", checks.submit(() -> http.ask(home.get("STATE_URL") + "/healthz"))::get);
      var broker = home.get("BROKER_URL");
      health.put(
          "broker", checks.submit(() -> http.ask(broker + "/health", broker + "/live"))::get);
      // Checked only if it runs: its port is open, and silent, also while no proxy does.
      health.put("proxy", () -> http.ask(proxyUrl() + "/healthz", proxyAdminUrl() + "/healthz"));
      var units =
          home.units().stream()
              .map(unit -> checks.submit(() -> unit(unit, health.get(unit))))
              .toList();
      var archive = checks.submit(() -> archive(http, pg.get(), statePg.get()));
      var withoutToken = checks.submit(() -> http.ask(broker + "/api/v1/status/buffers"));
      var disk = disk();
      var processes = new ArrayList<UnitStatus>();
      for (var unit : units) {
        processes.add(unit.get());
      }
      return new CellStatus(
          home,
          home.isUp(),
          caps(processes),
          processes,
          isEnforcing(processes),
          withoutToken.get().isHealthy(),
          targets(),
          CellStatus.Proxies.of(ask("STATEPG", "live-proxies.sql", String.class)),
          pg.get(),
          statePg.get(),
          disk,
          number("STATEPG", "backup-age.sql", home.get("CELL_SLUG")).orElse(null),
          archive.get());
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause().getMessage(), e.getCause());
    }
  }

  private ArchiveStatus archive(HttpHealth http, PostgresView pg, PostgresView statePg)
      throws Exception {
    var token = Path.of(home.get("ADMIN_TOKEN_FILE"));
    return new ArchiveReader(home, responseDeadline)
        .read(
            Map.of("pg", pg, "statepg", statePg),
            () -> http.askControlPlane(home.get("STATE_URL") + "/api/cp/recovery", token));
  }

  /** From the proxy, since the tenant state and its own settings override the home's option. */
  private boolean isEnforcing(List<UnitStatus> processes) {
    return processes.stream()
        .map(unit -> unit.health().isEnforcing())
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(home.get("ENFORCE").equals("1"));
  }

  private CellStatus.Targets targets() {
    var mode = home.get("TARGETS").isEmpty() ? "off" : home.get("TARGETS");
    return new CellStatus.Targets(
        mode,
        mode.equals("trusted") && ask("STATEPG", "sign-up-mode.sql", String.class).contains("open"),
        mode.equals("off") && !home.isRehearsal()
            ? number("PG", "active-targets.sql").orElse(0L)
            : 0);
  }

  /** With TLS the admin port is used: the certificate need not name this machine. */
  private String proxyUrl() {
    return home.get("TLS_CERT").isEmpty() ? home.get("PROXY_URL") : proxyAdminUrl();
  }

  private String proxyAdminUrl() {
    return "http://127.0.0.1:" + home.port("proxy_admin");
  }

  private Caps caps(List<UnitStatus> processes) {
    long pid = processes.stream().mapToLong(unit -> unit.run().pid()).max().orElse(0);
    return new Caps(
        home.get("CAP"),
        home.get("CAP_WHY"),
        home.number("CELL_CPUS"),
        home.number("CELL_MEM"),
        GroupUse.read(cgroups, home.cgroup()).within(Machine.read(PROC, pid)));
  }

  private UnitStatus unit(String unit, Callable<Health> health) throws Exception {
    var run = new UnitRuns(home).read(unit);
    long beganNanos = System.nanoTime();
    long cpuMicrosBefore = cpuMicros(unit, run);
    Thread.sleep(CPU_WINDOW_MS);
    var processes = ProcFs.read(PROC);
    var tree = processes.tree(run.pid());
    var group = GroupUse.read(cgroups, home.cgroup(unit)).usage();
    long cpuMicros = group.cpuMicros().orElse(processes.cpuMicros(tree));
    double windowMicros = (System.nanoTime() - beganNanos) / 1e3;
    long residentBytes = processes.proportionalBytes(tree);
    return new UnitStatus(
        unit,
        run,
        home.port(unit),
        home.cgroup(unit),
        ProcessStat.read(PROC, run.pid()).map(stat -> stat.uptimeMs(machineUptimeMs())).orElse(0L),
        cpuMicros,
        Math.max(0, (cpuMicros - cpuMicrosBefore) / windowMicros * 100),
        group.memoryBytes().orElse(residentBytes),
        residentBytes,
        run.state() == UnitRun.State.RUNNING ? health.call() : Health.unwell(why(run)));
  }

  /** In words: why a unit whose process does not run is not well. */
  static String why(UnitRun run) {
    var text = new StringBuilder(run.state().name().toLowerCase(Locale.ROOT));
    if (run.waitMs() > 0) {
      text.append(String.format(Locale.ROOT, " after a wait of %.1f s", run.waitMs() / 1e3));
    }
    return text.append(run.lastExit().isEmpty() ? "" : "; it ended with " + run.lastExit())
        .toString();
  }

  private long cpuMicros(String unit, UnitRun run) {
    return GroupUse.read(cgroups, home.cgroup(unit))
        .usage()
        .cpuMicros()
        .orElseGet(() -> {
          var processes = ProcFs.read(PROC);
          return processes.cpuMicros(processes.tree(run.pid()));
        });
  }

  private Disk disk() {
    var folder = home.folder();
    // Not by the file store, which Java does not find in a chroot.
    long freeBytes = folder.toFile().getUsableSpace();
    return new Disk(
        sizeBytes(folder.resolve("pg")),
        sizeBytes(folder.resolve("statepg")),
        sizeBytes(folder.resolve("log")),
        sizeBytes(folder),
        freeBytes,
        home.get("PG_MODE").equals("external")
            ? null
            : number("STATEPG", "promised-bytes.sql", home.get("BROKER_URL")).orElse(null),
        ask("STATEPG", "plans-without-retention.sql", String.class),
        Stream.concat(
                ask("STATEPG", "late-purges.sql", String.class).stream(),
                ask("PG", "late-reclaims.sql", String.class).stream())
            .toList());
  }

  private Optional<Long> number(String database, String file, String... parameters) {
    return ask(database, file, Long.class, parameters).stream().findFirst();
  }

  /** A query's first column; empty when the query fails. */
  private <T> List<T> ask(String database, String file, Class<T> type, String... parameters) {
    try (var connection = PostgresView.connect(home, database, responseDeadline);
        var query = connection.prepareStatement(Resources.text(StatusReader.class, file))) {
      for (int i = 0; i < parameters.length; i++) {
        query.setString(i + 1, parameters[i]);
      }
      var values = new ArrayList<T>();
      for (var rows = query.executeQuery(); rows.next(); ) {
        values.add(rows.getObject(1, type));
      }
      return Collections.unmodifiableList(values);
    } catch (IOException | SQLException e) {
      // The database's health says why.
      return List.of();
    }
  }

  /** The sum of a folder's files. Files come and go while a database runs: those gone count 0. */
  private static long sizeBytes(Path path) {
    if (!Files.isDirectory(path)) {
      return path.toFile().length();
    }
    return Stream.ofNullable(path.toFile().listFiles())
        .flatMap(Stream::of)
        .map(File::toPath)
        .filter(entry -> !Files.isSymbolicLink(entry))
        .mapToLong(StatusReader::sizeBytes)
        .sum();
  }

  private static long machineUptimeMs() {
    var seconds = KernelFile.firstLine(PROC.resolve("uptime")).split(" ", 2)[0];
    return (long) (Double.parseDouble(seconds) * 1e3);
  }
}
