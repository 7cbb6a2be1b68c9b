package dev.queencell.measure.sample;

import dev.queencell.platform.Resources;
import dev.queencell.platform.process.KernelFile;
import java.sql.SQLException;
import java.util.TreeMap;

/**
 * Builds the text that describes a benchmark run's conditions: the machine, the CPU and memory
 * limits in force, each process's control group and command line, PostgreSQL's version and chosen
 * settings, other programs on the machine, and the load average before and after. Contains no
 * secrets. Not thread-safe.
 */
final class Shape {
  private static final int COMMAND_CHARACTERS_MAX = 2_000;

  private final SampledCell cell;
  private final StringBuilder text = new StringBuilder();

  Shape(SampledCell cell) {
    this.cell = cell;
  }

  /**
   * The state before the run.
   *
   * @param postgres null when it can't be queried
   */
  String begin(String neighbours, Postgres postgres) {
    title("machine");
    line("kernel", proc("version"));
    line("cpus", Integer.toString(Runtime.getRuntime().availableProcessors()));
    line("cpu model", keyed("cpuinfo", "model name"));
    line("memory", keyed("meminfo", "MemTotal"));
    line("load average before", proc("loadavg"));
    line("neighbours before", neighbours);
    line("scratch cell", cell.isScratch());
    caps();
    units();
    title("cell.env");
    new TreeMap<>(cell.home().settings()).forEach(this::line);
    postgres(postgres);
    return text.toString();
  }

  /** The whole text, with the state after the run. */
  String end() {
    title("after the run");
    line("load average after", proc("loadavg"));
    return text.toString();
  }

  private void caps() {
    title("caps in force, read from the kernel");
    var slice = cell.home().cgroup();
    if (slice.isEmpty()) {
      line("slice", "none: the cell is not capped");
      return;
    }
    var caps = cell.caps();
    line("slice", slice);
    line("CPUs", caps.cpus() > 0 ? Double.toString(caps.cpus()) : "no cap");
    line("memory bytes", caps.memoryBytes() > 0 ? Long.toString(caps.memoryBytes()) : "no cap");
  }

  private void units() {
    title("processes");
    for (var unit : cell.home().units()) {
      var group = cell.group(unit);
      var inGroup = cell.groupProcesses(unit);
      var pids = inGroup.isEmpty() ? cell.pid(unit).stream().toList() : inGroup;
      line(unit + " group", group.isEmpty() ? "none" : group);
      for (var pid : pids) {
        line(unit + " pid " + pid, command(pid));
      }
    }
  }

  private void postgres(Postgres postgres) {
    title("PostgreSQL");
    if (postgres == null) {
      line("version", "unknown: it did not respond");
      return;
    }
    try {
      line("version", postgres.server().getDatabaseProductVersion());
      for (var row : postgres.outside(Resources.text(Postgres.class, "settings.sql"))) {
        line(row.get("name"), row.get("setting"));
      }
    } catch (SQLException e) {
      line("settings", "unknown: " + e.getMessage());
    }
  }

  private String command(long pid) {
    var command = proc(pid + "/cmdline").replace('\0', ' ');
    return command.substring(0, Math.min(command.length(), COMMAND_CHARACTERS_MAX)).strip();
  }

  private void title(String title) {
    text.append(text.isEmpty() ? "" : "\n").append("# ").append(title).append('\n');
  }

  private void line(Object name, Object value) {
    text.append(name).append(": ").append(value).append('\n');
  }

  private String keyed(String file, String key) {
    for (var line : KernelFile.lines(cell.proc().resolve(file))) {
      if (line.startsWith(key)) {
        return line.substring(line.indexOf(':') + 1).strip();
      }
    }
    return "unknown";
  }

  private String proc(String file) {
    return KernelFile.firstLine(cell.proc().resolve(file));
  }
}
