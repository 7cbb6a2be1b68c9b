package dev.queencell.state.watch;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The kernel's account of the cell, in version 1 or 2 of control groups. Every user may read the
 * files.
 *
 * @param mount where the hierarchies are mounted
 * @param name of the group below the top of a hierarchy
 */
record ControlGroup(Path mount, String name) {
  /** Version 1 writes "no limit" as a number near the largest long. */
  private static final double UNLIMITED_BYTES = 0x1p62;

  /** Adds use and caps. A cap that is not set is NaN. */
  void readInto(Reading reading) {
    var group = mount.resolve(name);
    if (Files.exists(group.resolve("cgroup.controllers"))) {
      var stat = periods(group, reading);
      var max = words(group.resolve("cpu.max"));
      reading.put("cpuSeconds", after(stat, "usage_usec") / 1e6);
      reading.put("capCpus", at(max, 0) / at(max, 1));
      reading.put("memoryBytes", number(group, "memory.current"));
      reading.put("capMemoryBytes", number(group, "memory.max"));
    } else {
      var cpu = mount.resolve("cpu", name);
      var memory = mount.resolve("memory", name);
      periods(cpu, reading);
      double quota = number(cpu, "cpu.cfs_quota_us");
      double limit = number(memory, "memory.limit_in_bytes");
      reading.put("cpuSeconds", number(mount.resolve("cpuacct", name), "cpuacct.usage") / 1e9);
      reading.put("capCpus", quota > 0 ? quota / number(cpu, "cpu.cfs_period_us") : Double.NaN);
      reading.put("memoryBytes", number(memory, "memory.usage_in_bytes"));
      reading.put("capMemoryBytes", limit < UNLIMITED_BYTES ? limit : Double.NaN);
    }
  }

  /** Adds the periods of the cap, and answers all words of {@code cpu.stat}. */
  private static List<String> periods(Path folder, Reading reading) {
    var stat = words(folder.resolve("cpu.stat"));
    reading.put("periods", after(stat, "nr_periods"));
    reading.put("throttledPeriods", after(stat, "nr_throttled"));
    return stat;
  }

  private static double number(Path folder, String file) {
    return at(words(folder.resolve(file)), 0);
  }

  private static double after(List<String> words, String key) {
    return words.contains(key) ? at(words, words.indexOf(key) + 1) : Double.NaN;
  }

  private static double at(List<String> words, int index) {
    return index < words.size() ? Reading.number(words.get(index)) : Double.NaN;
  }

  private static List<String> words(Path file) {
    try {
      return List.of(String.join(" ", Files.readAllLines(file)).split(" ", -1));
    } catch (IOException e) {
      return List.of();
    }
  }
}
