package dev.queencell.platform.process;

import static dev.queencell.platform.process.KernelFile.number;
import static dev.queencell.platform.process.KernelFile.words;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the CPU and memory usage and limits of a Linux control group, in version 1 or 2. Needs no
 * privileges. A limit that is not set, and a value whose file is missing, are NaN.
 *
 * @param mount where the hierarchies are mounted
 * @param name the group's path below the root of a hierarchy
 * @param isUnified true for version 2
 */
public record CgroupFiles(Path mount, String name, boolean isUnified) {
  /** Version 1 writes "no limit" as a number near the largest long. */
  private static final double UNLIMITED_BYTES = 0x1p62;

  /**
   * Finds a process's control group and all groups above it, innermost first.
   *
   * @param lines of the process's {@code /proc/PID/cgroup}
   * @param controller selects a hierarchy of version 1; empty selects version 2
   */
  public static List<CgroupFiles> ofProcess(Path mount, List<String> lines, String controller) {
    var groups = new ArrayList<CgroupFiles>();
    for (var line : lines) {
      var fields = line.split(":", 3);
      if (fields.length == 3 && List.of(fields[1].split(",", -1)).contains(controller)) {
        for (var path = Path.of(fields[2]); path != null; path = path.getParent()) {
          groups.add(new CgroupFiles(mount, path.toString().substring(1), controller.isEmpty()));
        }
      }
    }
    return groups;
  }

  public double capCpus() {
    if (isUnified) {
      var max = words(file("cpu.max"));
      return number(max, 0) / number(max, 1);
    }
    double quota = read("cpu.cfs_quota_us");
    return quota > 0 ? quota / read("cpu.cfs_period_us") : Double.NaN;
  }

  public double usedCpuMicros() {
    return isUnified ? cpuStat("usage_usec") : read("cpuacct.usage") / 1_000;
  }

  /** A counter of {@code cpu.stat}. */
  public double cpuStat(String key) {
    var stat = words(file("cpu.stat"));
    return stat.contains(key) ? number(stat, stat.indexOf(key) + 1) : Double.NaN;
  }

  public double memoryBytes() {
    return read(isUnified ? "memory.current" : "memory.usage_in_bytes");
  }

  public double capMemoryBytes() {
    double limit = read(isUnified ? "memory.max" : "memory.limit_in_bytes");
    return limit < UNLIMITED_BYTES ? limit : Double.NaN;
  }

  private double read(String file) {
    return number(words(file(file)), 0);
  }

  /** In version 1, a file's name begins with that of its hierarchy. */
  private Path file(String file) {
    return mount.resolve(isUnified ? "" : file.substring(0, file.indexOf('.')), name, file);
  }
}
