package dev.queencell.cell.cgroup;

import dev.queencell.platform.process.KernelFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Manages control groups under Linux cgroup v1. A cell (a queue installation) has the same path in
 * the hierarchy of every controller that it uses, and a process must be put into each. If a
 * writable v2 hierarchy is mounted too, the cell is also created there, since only that one reports
 * pressure stalls (PSI).
 *
 * <p>See the kernel's Documentation/admin-guide/cgroup-v1 and scheduler/sched-bwc.
 */
final class CgroupsV1 extends Cgroups {
  private static final long NANOS_PER_MICRO = 1_000;

  /** "No limit" reads back as the largest number of whole pages, in bytes. */
  private static final long NO_LIMIT_BYTES = 1L << 62;

  private static final String LIMIT = "memory.limit_in_bytes";
  private static final String LIMIT_WITH_SWAP = "memory.memsw.limit_in_bytes";

  private final Map<String, Path> controllers;
  private final Optional<Path> pressure;

  CgroupsV1(Kernel kernel, Map<String, Path> controllers, Optional<Path> pressure) {
    super(kernel);
    this.controllers = controllers;
    this.pressure = pressure;
  }

  @Override
  public int version() {
    return 1;
  }

  @Override
  List<Path> tops() {
    return Stream.concat(controllers.values().stream(), pressure.stream())
        .distinct()
        .sorted()
        .toList();
  }

  @Override
  void prepareCell(String cell) throws IOException {
    // Kernels before 5.11 count a parent's memory without its children by default.
    var hierarchical = folder("memory", cell).resolve("memory.use_hierarchy");
    if (KernelFile.firstLine(hierarchical).equals("0")) {
      kernel.write(hierarchical, "1");
    }
  }

  @Override
  void writeCaps(String cell, Caps caps) throws IOException {
    var cpu = folder("cpu", cell);
    kernel.write(cpu.resolve("cpu.cfs_period_us"), Long.toString(Caps.PERIOD_MICROS));
    kernel.write(cpu.resolve("cpu.cfs_quota_us"), caps.quotaMicrosOr("-1"));
    var memory = folder("memory", cell);
    var limit = caps.memoryBytesOr("-1");
    var withSwap = memory.resolve(LIMIT_WITH_SWAP);
    if (!Files.exists(withSwap)) {
      kernel.write(memory.resolve(LIMIT), limit);
      return;
    }
    // Memory with swap may never be below memory: a higher cap raises that one first.
    var before = caps(cell);
    boolean isHigher =
        !caps.hasMemory() || (before.hasMemory() && caps.memoryBytes() > before.memoryBytes());
    for (var file : isHigher ? List.of(LIMIT_WITH_SWAP, LIMIT) : List.of(LIMIT, LIMIT_WITH_SWAP)) {
      kernel.write(memory.resolve(file), limit);
    }
  }

  @Override
  public Caps caps(String cell) {
    var cpu = folder("cpu", cell);
    // A group that a hierarchy does not have is not capped by it.
    long quota = KernelFile.number(cpu.resolve("cpu.cfs_quota_us")).orElse(-1);
    long period = KernelFile.number(cpu.resolve("cpu.cfs_period_us")).orElse(Caps.PERIOD_MICROS);
    long limit = KernelFile.number(folder("memory", cell).resolve(LIMIT)).orElse(NO_LIMIT_BYTES);
    return new Caps(Caps.cpusOf(quota, period), limit >= NO_LIMIT_BYTES ? 0 : limit);
  }

  @Override
  public GroupUsage usage(String group) {
    var cpu = KernelFile.keyed(folder("cpu", group).resolve("cpu.stat"));
    var memory = folder("memory", group);
    var io = io(group);
    return new GroupUsage(
        micros(KernelFile.number(folder("cpuacct", group).resolve("cpuacct.usage"))),
        micros(KernelFile.get(cpu, "throttled_time")),
        KernelFile.get(cpu, "nr_periods"),
        KernelFile.get(cpu, "nr_throttled"),
        KernelFile.number(memory.resolve("memory.usage_in_bytes")),
        KernelFile.number(memory.resolve("memory.max_usage_in_bytes")),
        pageCache(memory, "total_cache", "total_shmem"),
        KernelFile.get(io, "Read"),
        KernelFile.get(io, "Write"),
        pressureMicros(group));
  }

  @Override
  Path processFolder(String group) {
    return folder("cpu", group);
  }

  /** Lines {@code 8:0 Read 4096}, a device and an operation each. */
  private Map<String, Long> io(String group) {
    var folder = controllers.get("blkio");
    if (folder == null) {
      return Map.of();
    }
    var totals = new HashMap<String, Long>();
    var file = folder.resolve(group).resolve("blkio.throttle.io_service_bytes_recursive");
    for (var line : KernelFile.lines(file)) {
      var words = line.split(" ", -1);
      if (words.length == 3) {
        totals.merge(words[1], Long.parseLong(words[2]), Long::sum);
      }
    }
    if (Files.exists(file)) {
      // Without a line nothing went to a device.
      totals.putIfAbsent("Read", 0L);
      totals.putIfAbsent("Write", 0L);
    }
    return Map.copyOf(totals);
  }

  /** A group that no process joined there says nothing about the cell. */
  private Map<String, Long> pressureMicros(String group) {
    return pressure
        .map(top -> top.resolve(group))
        .filter(folder -> KernelFile.lines(folder.resolve("cgroup.events")).contains("populated 1"))
        .map(KernelFile::pressureMicros)
        .orElse(Map.of());
  }

  private Path folder(String controller, String group) {
    return controllers.get(controller).resolve(group);
  }

  private static OptionalLong micros(OptionalLong nanos) {
    return nanos.isEmpty() ? nanos : OptionalLong.of(nanos.getAsLong() / NANOS_PER_MICRO);
  }
}
