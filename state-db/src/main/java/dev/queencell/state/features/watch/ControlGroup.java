package dev.queencell.state.features.watch;

import dev.queencell.platform.process.CgroupFiles;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads this installation's CPU and memory use and limits from its Linux control group (cgroup v1
 * or v2). The files need no privileges.
 *
 * @param mount where the hierarchies are mounted
 * @param name the group's name below the top of a hierarchy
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
