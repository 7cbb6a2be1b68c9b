package dev.queencell.measure.sample;

import dev.queencell.platform.Json;
import dev.queencell.platform.process.ProcFs;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import tools.jackson.databind.node.ObjectNode;

/**
 * Measures how much CPU other programs use on this machine, from two snapshots of {@code /proc}.
 * That is the machine's CPU time between them, less the measured queue installation's and the
 * calling benchmark's own, so it includes processes that are not visible (another container, the
 * host). Also finds benchmark runs of other installations, since two at a time disturb each other
 * however small they are.
 *
 * <p>Immutable.
 */
record Neighbours(
    double seconds, double cpus, double othersCpus, List<Busy> busiest, List<Point> points) {
  /**
   * When other programs use more than this share of the machine's CPUs, they distort a point's
   * numbers.
   */
  static final double OTHERS_SHARE_MAX = 0.10;

  private static final int NAMED_MAX = 5;

  /** A process that uses fewer CPUs than this is not named. */
  private static final double NAMED_CPUS_MIN = 0.02;

  private static final String POINT_SCRIPT = "runpt.sh";
  private static final double NANOS_PER_MICRO = 1_000.0;

  /**
   * One snapshot: the cumulative CPU time of the machine and of the cell, and the cell's processes.
   */
  record Snapshot(
      long nanos, ProcFs processes, long machineMicros, long cellMicros, Set<Long> cell) {}

  /** Another program's process, and how many CPUs it used. */
  record Busy(long pid, String name, double cpus) {}

  /** The process of a benchmark run that is measuring another cell on this machine. */
  record Point(long pid, String command) {}

  /**
   * Takes a snapshot. The total and its instant come first, since the rest is slow on a busy
   * machine.
   */
  static Snapshot snapshot(SampledCell cell, long nanos) {
    long machineMicros = ProcFs.machineMicros(cell.proc());
    var processes = ProcFs.read(cell.proc());
    var pids = new HashSet<Long>();
    for (var unit : cell.home().units()) {
      pids.addAll(cell.groupProcesses(unit));
      cell.pid(unit).map(processes::tree).ifPresent(pids::addAll);
    }
    pids.removeIf(pid -> !processes.has(pid));
    var ofSlice = cell.groupUsage(SampledCell.SLICE).cpuMicros();
    long cellMicros = ofSlice.orElse(processes.cpuMicros(pids));
    return new Snapshot(nanos, processes, machineMicros, cellMicros, pids);
  }

  /**
   * What happened between two snapshots.
   *
   * @param cpus the machine's CPUs
   * @param pointPid the process of the calling point
   */
  static Neighbours between(Snapshot before, Snapshot after, int cpus, long pointPid) {
    double micros = (after.nanos() - before.nanos()) / NANOS_PER_MICRO;
    var then = before.processes();
    var now = after.processes();
    // Counters that were reset in between (the cell restarted a process) count as nothing.
    long own = Math.max(0, now.cpuMicros(now.tree(pointPid)) - then.cpuMicros(then.tree(pointPid)));
    long cell = Math.max(0, after.cellMicros() - before.cellMicros());
    long others = Math.max(0, after.machineMicros() - before.machineMicros() - cell - own);
    var strangers = new ArrayList<>(now.processes().keySet());
    strangers.removeAll(now.tree(pointPid));
    var busiest =
        strangers.stream()
            .filter(pid -> !after.cell().contains(pid))
            .map(pid -> busy(pid, then, now, micros))
            .filter(one -> one.cpus() >= NAMED_CPUS_MIN)
            .sorted(Comparator.comparingDouble(Busy::cpus).reversed())
            .limit(NAMED_MAX)
            .toList();
    var points = points(now, strangers, pointPid);
    return new Neighbours(micros / 1e6, cpus, others / micros, busiest, points);
  }

  private static Busy busy(long pid, ProcFs then, ProcFs now, double micros) {
    boolean wasThere = then.has(pid) && then.generation(pid).equals(now.generation(pid));
    long earlier = wasThere ? then.stat(pid).ownCpuMicros() : 0;
    return new Busy(pid, now.stat(pid).name(), (now.stat(pid).ownCpuMicros() - earlier) / micros);
  }

  /**
   * Points that began before the calling one: of two that see each other, the earlier continues. A
   * subshell has its script's command line and is no point of its own.
   */
  private static List<Point> points(ProcFs processes, List<Long> strangers, long pointPid) {
    return strangers.stream()
        .filter(pid -> isPoint(processes, pid) && !isPoint(processes, processes.stat(pid).parent()))
        .filter(pid -> processes.isOlder(pid, pointPid))
        .map(pid -> new Point(pid, String.join(" ", processes.arguments(pid))))
        .toList();
  }

  private static boolean isPoint(ProcFs processes, long pid) {
    var arguments = processes.arguments(pid);
    // Not as paths: under LANG=C, Path.of refuses letters outside ASCII.
    return arguments.size() > 1
        && ("/" + arguments.get(0)).endsWith("/bash")
        && ("/" + arguments.get(1)).endsWith("/" + POINT_SCRIPT);
  }

  boolean isQuiet() {
    return points.isEmpty() && othersCpus <= limitCpus();
  }

  private double limitCpus() {
    return OTHERS_SHARE_MAX * cpus;
  }

  /** A readable text: that the machine is quiet, or why it is not. */
  String text() {
    var reasons = new ArrayList<String>();
    for (var point : points) {
      reasons.add(
          "another point runs on this machine and would disturb this one (process %d: %s)"
              .formatted(point.pid(), point.command()));
    }
    if (othersCpus > limitCpus()) {
      reasons.add(
          "the machine is not quiet enough to measure: others use %.2f of its %.0f CPUs, over %.2f (%s)"
              .formatted(othersCpus, cpus, limitCpus(), names()));
    }
    return reasons.isEmpty()
        ? "quiet: others use %.2f of %.0f CPUs".formatted(othersCpus, cpus)
        : String.join("; ", reasons);
  }

  private String names() {
    var names = new StringJoiner(", ").setEmptyValue("no visible process");
    busiest.forEach(one -> names.add("%s %d: %.2f".formatted(one.name(), one.pid(), one.cpus())));
    return names.toString();
  }

  /** For the record. */
  ObjectNode json(boolean isForced) {
    var json = Json.object();
    json.put("quiet", isQuiet()).put("forced", isForced && !isQuiet());
    json.put("seconds", rounded(seconds));
    json.put("othersCpus", rounded(othersCpus)).put("limitCpus", rounded(limitCpus()));
    var named = json.putArray("busiest");
    for (var one : busiest) {
      var entry = named.addObject();
      entry.put("pid", one.pid()).put("name", one.name()).put("cpus", rounded(one.cpus()));
    }
    var others = json.putArray("otherPoints");
    points.forEach(point -> others.addObject().put("pid", point.pid()));
    return json.put("text", text());
  }

  private static double rounded(double value) {
    return Math.round(value * 1_000) / 1_000.0;
  }
}
