package dev.queencell.measure.sample;

import dev.queencell.cell.cgroup.GroupUsage;
import dev.queencell.platform.process.ProcFs;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Measures the resource use of one unit (a service, or the whole queue installation) from sample to
 * sample: takes a reading from a control group or from processes, and returns the columns of {@link
 * SampleFile#USAGE}. When a sample fails halfway, its increases and any restart go into the next
 * line, whose span covers both. Not thread-safe.
 */
final class UnitMeter {
  private final String unit;
  private final Counters counters = new Counters();
  private final Map<String, Long> values = new HashMap<>();
  private String source = "";
  private String generation = "";
  private String service = "";
  private Map<String, Map<String, Long>> lastIo;
  private Clock.Instant last;

  UnitMeter(String unit) {
    this.unit = unit;
  }

  /** Reads a group's own numbers; false when the group does not count CPU time. */
  boolean readGroup(GroupUsage usage, int version) {
    if (usage.cpuMicros().isEmpty()) {
      return false;
    }
    readCpu("cgroup" + version, "group", usage.cpuMicros().getAsLong());
    usage.throttledMicros().ifPresent(total -> count("throttledMicros", total));
    usage.periods().ifPresent(total -> count("periods", total));
    usage.throttledPeriods().ifPresent(total -> count("throttledPeriods", total));
    // Version 1 does not bill buffered writes to the group that made them.
    if (version > 1) {
      usage.ioReadBytes().ifPresent(total -> count("ioReadBytes", total));
      usage.ioWriteBytes().ifPresent(total -> count("ioWriteBytes", total));
    }
    usage.pressureMicros().forEach((resource, total) -> count(resource + "PressureMicros", total));
    usage.memoryBytes().ifPresent(bytes -> state("memoryBytes", bytes));
    usage.pageCacheBytes().ifPresent(bytes -> state("pageCacheBytes", bytes));
    return true;
  }

  /** Reads a process with its descendants, unless the process is gone. */
  void readTree(long pid, ProcFs processes) {
    var tree = processes.tree(pid);
    if (!tree.isEmpty()) {
      readCpu("proc", processes.generation(pid), processes.cpuMicros(tree));
      readIo(tree, processes);
      state("processes", tree.size());
      var memory = processes.memory(tree);
      memory.ifPresent(known -> state("memoryBytes", known.bytes()));
      memory.ifPresent(known -> state("pageCacheBytes", known.fileBytes()));
      servedBy(processes.generation(pid));
    }
  }

  /** Adds up the readings of other units, before their lines are taken. */
  void readSum(List<UnitMeter> parts) {
    source = "sum";
    values.clear();
    for (var part : parts) {
      part.values.forEach((column, value) -> values.merge(column, value, Long::sum));
    }
  }

  /** Begins a reading. A new generation means that the counters were reset to 0. */
  void readCpu(String source, String generation, long cpuMicros) {
    this.source = source;
    this.generation = generation;
    count("cpuMicros", cpuMicros);
    values.putIfAbsent("restarted", 0L);
  }

  /**
   * Reads the kernel's account of each process's IO. That account ends with the process, so bytes
   * after its last reading are lost. Nothing is known of processes that this user may not see.
   */
  void readIo(List<Long> pids, ProcFs processes) {
    var current = new HashMap<String, Map<String, Long>>();
    pids.stream()
        .filter(processes::has)
        .forEach(pid -> current.put(processes.generation(pid), processes.io(pid)));
    current.values().removeIf(Map::isEmpty);
    if (lastIo != null) {
      current.forEach((process, io) -> addIo(lastIo.getOrDefault(process, Map.of()), io));
    }
    lastIo = current;
  }

  private void addIo(Map<String, Long> before, Map<String, Long> now) {
    Function<String, Long> grown = key -> now.getOrDefault(key, 0L) - before.getOrDefault(key, 0L);
    values.merge("ioReadBytes", grown.apply("read_bytes"), Long::sum);
    values.merge("ioWriteBytes", grown.apply("write_bytes"), Long::sum);
  }

  /** Marks the line as restarted when another process does the unit's work than before. */
  void servedBy(String process) {
    if (!service.isEmpty() && !service.equals(process)) {
      state("restarted", 1);
    }
    service = process;
  }

  void state(String column, long value) {
    values.put(column, value);
  }

  private void count(String column, long total) {
    var increase = counters.increase(column, generation, total);
    increase.ifPresent(more -> values.merge(column, more, Long::sum));
  }

  /** Ends the reading. Without one the line has no numbers, and the next span covers the gap. */
  Map<String, Object> takeLine(Clock.Instant now) {
    boolean wasRead = !source.isEmpty();
    var line = now.line(wasRead ? last : null, values);
    line.put("unit", unit);
    line.put("source", source);
    last = wasRead ? now : last;
    source = "";
    values.clear();
    return line;
  }
}
