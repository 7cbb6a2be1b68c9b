package dev.queencell.state.watch;

import dev.queencell.platform.process.CgroupFiles;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The kernel's account of the cell, in version 1 or 2 of control groups. Every user may read the
 * files.
 *
 * @param mount where the hierarchies are mounted
 * @param name of the group below the top of a hierarchy
 */
record ControlGroup(Path mount, String name) {

  /** Adds use and caps. A cap that is not set is NaN. */
  void readInto(Reading reading) {
    var files =
        new CgroupFiles(mount, name, Files.exists(mount.resolve(name, "cgroup.controllers")));
    reading.put("periods", files.cpuStat("nr_periods"));
    reading.put("throttledPeriods", files.cpuStat("nr_throttled"));
    reading.put("cpuSeconds", files.usedCpuMicros() / 1e6);
    reading.put("capCpus", files.capCpus());
    reading.put("memoryBytes", files.memoryBytes());
    reading.put("capMemoryBytes", files.capMemoryBytes());
  }
}
