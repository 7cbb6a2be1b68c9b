package dev.queencell.cell.status;

import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.process.Command;
import dev.queencell.cell.process.ServiceUser;
import dev.queencell.platform.process.KernelFile;
import dev.queencell.platform.process.ProcessStat;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Reads the run state of a queue installation's processes from systemd, or from the files of their
 * supervisor scripts. An unknown process counts as down.
 */
record UnitRuns(CellHome home) {
  private static final Duration SYSTEMD_DEADLINE = Duration.ofSeconds(10);
  private static final String PROPERTIES =
      "--property=ActiveState,SubState,Description,MainPID,NRestarts";

  UnitRun read(String unit) {
    return home.runsUnderSystemd()
        ? fromSystemd(unit, UnitRuns::systemctl)
        : fromSupervisor(unit, Path.of("/proc"));
  }

  /** Reads the records that {@code supervise.sh} keeps. */
  UnitRun fromSupervisor(String unit, Path proc) {
    int restarts = number(record(unit, "restarts"));
    var lastExit = record(unit, "exit");
    var started = record(unit, "started").split(" ", -1);
    if (isAlive(proc, started)) {
      return UnitRun.running(number(started[0]), restarts, lastExit);
    }
    if (isAlive(proc, record(unit, "supervisor").split(" ", -1))) {
      return UnitRun.restarting(restarts, number(record(unit, "wait")), lastExit);
    }
    return UnitRun.down(
        lastExit.isEmpty() ? UnitRun.State.DOWN : UnitRun.State.FAILED, restarts, lastExit);
  }

  /** A unit of the right name whose description names another home counts as down. */
  UnitRun fromSystemd(String unit, Function<List<String>, String> systemctl) {
    var service = "%s-%s.service".formatted(home.get("SLICE"), unit);
    var shown = new HashMap<String, String>();
    for (var line : systemctl.apply(List.of("show", PROPERTIES, service)).split("\n", -1)) {
      int sign = line.indexOf('=');
      if (sign > 0) {
        shown.put(line.substring(0, sign), line.substring(sign + 1));
      }
    }
    if (!"Queen Cell %s in %s".formatted(unit, home.get("HOME")).equals(shown.get("Description"))) {
      return UnitRun.down(UnitRun.State.DOWN, 0, "");
    }
    int restarts = number(shown.get("NRestarts"));
    var sub = shown.getOrDefault("SubState", "");
    // Before its program runs a unit only ever waits, in systemd or in the kit's backoff.sh.
    if (sub.startsWith("auto-restart") || sub.equals("start-pre")) {
      return UnitRun.restarting(restarts, number(record(unit, "wait")), "");
    }
    return switch (shown.getOrDefault("ActiveState", "")) {
      case "active", "activating", "reloading", "deactivating" ->
          UnitRun.running(number(shown.get("MainPID")), restarts, "");
      case "failed" -> UnitRun.down(UnitRun.State.FAILED, restarts, "");
      default -> UnitRun.down(UnitRun.State.DOWN, restarts, "");
    };
  }

  /** The machine's manager for root, the user's own for anybody else. */
  private static String systemctl(List<String> arguments) {
    var manager = ServiceUser.isRoot() ? Stream.of("systemctl") : Stream.of("systemctl", "--user");
    return Command.run(Stream.concat(manager, arguments.stream()).toList(), "", SYSTEMD_DEADLINE);
  }

  /** A record's line; empty when there is none, and for a moment while it is written. */
  private String record(String unit, String name) {
    return KernelFile.firstLine(home.folder().resolve("run", unit + "." + name)).strip();
  }

  /** A record counts only while its process is alive: same pid, same start time. */
  private static boolean isAlive(Path proc, String[] pidAndTicks) {
    return ProcessStat.read(proc, number(pidAndTicks[0]))
        .filter(stat ->
            pidAndTicks.length > 1 && pidAndTicks[1].equals(Long.toString(stat.startTicks())))
        .isPresent();
  }

  private static int number(String text) {
    return text == null || !text.matches("[0-9]{1,9}") ? 0 : Integer.parseInt(text);
  }
}
