package dev.queencell.measure.sample;

import dev.queencell.cell.cgroup.Caps;
import dev.queencell.cell.cgroup.Detection;
import dev.queencell.cell.cgroup.GroupUsage;
import dev.queencell.cell.home.CellHome;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The resource sampler's access to the benchmarked queue installation: its control groups,
 * processes, PostgreSQL and metrics endpoints.
 */
record SampledCell(CellHome home, Groups groups, Path proc) {
  /** The whole cell as a unit. */
  static final String SLICE = "slice";

  /** systemd rounds a cap to whole percents of a CPU, and the kernel to whole pages. */
  private static final double CAP_TOLERANCE = 0.01;

  /** The cell of a home on this machine. */
  static SampledCell at(Path home) {
    var groups = Detection.present().map(Groups::of).orElse(Groups.NONE);
    return new SampledCell(CellHome.read(home), groups, Path.of("/proc"));
  }

  /** Whether the cell stands in for a live one, in whose home {@code scratch.sh} has made it. */
  boolean isScratch() {
    var folder = home.folder().toAbsolutePath().normalize();
    return Files.exists(folder.resolveSibling("cell.env"))
        && folder.getFileName().toString().startsWith("scratch-");
  }

  /** The control group of a unit or of the slice, below the hierarchy's root; empty without one. */
  String group(String unit) {
    return unit.equals(SLICE) ? home.cgroup() : home.cgroup(unit);
  }

  GroupUsage groupUsage(String unit) {
    return group(unit).isEmpty() ? GroupUsage.UNKNOWN : groups.usage().apply(group(unit));
  }

  List<Long> groupProcesses(String unit) {
    return group(unit).isEmpty() ? List.of() : groups.processes().apply(group(unit));
  }

  /** The caps in force on the slice; none where they can't be read. */
  Caps caps() {
    try {
      return home.cgroup().isEmpty() ? Caps.NONE : groups.caps().apply(home.cgroup());
    } catch (IllegalStateException e) {
      return Caps.NONE;
    }
  }

  /** The budget that heaps and PostgreSQL were sized for, if other caps are in force. */
  Optional<String> tunedForOtherCaps() {
    var cpus = home.get("PLANNED_CPUS");
    var gib = home.get("PLANNED_MEM");
    if (cpus.isEmpty() || gib.isEmpty()) {
      return Optional.empty();
    }
    var inForce = caps();
    if (Math.abs(home.number("PLANNED_CPUS") - inForce.cpus()) < CAP_TOLERANCE
        && Math.abs(home.number("PLANNED_MEM") - inForce.memoryBytes() / (double) (1L << 30))
            < CAP_TOLERANCE) {
      return Optional.empty();
    }
    return Optional.of("--cell-cpus %s --cell-mem %s".formatted(cpus, gib));
  }

  /** The process of a unit that the scripts started last; it may be gone since. */
  Optional<Long> pid(String unit) {
    return pidIn(home.folder().resolve("run").resolve(unit + ".pid"));
  }

  /** The pid that a file holds; nothing when there is no such file yet. */
  static Optional<Long> pidIn(Path file) {
    try {
      return Optional.of(Long.parseLong(Files.readString(file).strip().split("\\s", 2)[0]));
    } catch (IOException | NumberFormatException e) {
      return Optional.empty();
    }
  }

  /** Connects the sampler to the PostgreSQL that holds the messages. */
  Postgres postgres() throws IOException {
    var url = home.get("PG_JDBC_URL");
    if (url.isEmpty()) {
      throw new IOException("cell.env has no QUEENCELL_PG_JDBC_URL");
    }
    var file = home.get("PG_PASSWORD_FILE");
    var password = file.isEmpty() ? "" : TextFile.secret(Path.of(file));
    return new Postgres(url, home.get("PG_USER"), password);
  }

  /** Where the services show their metrics. */
  Map<String, MetricsProbe.Source> metrics() {
    var sources = new LinkedHashMap<String, MetricsProbe.Source>();
    if (!home.get("BROKER_URL").isEmpty()) {
      var url = URI.create(home.get("BROKER_URL") + "/metrics/prometheus");
      sources.put("broker", new MetricsProbe.Source(url, home.brokerHeaders()));
    }
    int adminPort = home.port("proxy_admin");
    if (adminPort > 0) {
      var url = URI.create("http://127.0.0.1:%d/metrics/prometheus".formatted(adminPort));
      sources.put("proxy", new MetricsProbe.Source(url, Map.of()));
    }
    return sources;
  }
}
