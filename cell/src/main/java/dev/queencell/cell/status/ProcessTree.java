package dev.queencell.cell.status;

import dev.queencell.platform.process.KernelFile;
import dev.queencell.platform.process.ProcessStat;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The total CPU time and memory of a process and all its descendants, since PostgreSQL runs a
 * process per session.
 *
 * @param cpuMicros processor time so far
 * @param residentBytes memory in use, with shared pages counted once; 0 where this user may not see
 *     it
 */
record ProcessTree(long cpuMicros, long residentBytes) {
  static ProcessTree read(Path proc, long pid) {
    if (pid <= 0) {
      return new ProcessTree(0, 0);
    }
    var pids = new ArrayList<>(List.of(pid));
    ProcessHandle.of(pid).ifPresent(top -> top.descendants().forEach(one -> pids.add(one.pid())));
    long cpuMicros = 0;
    long residentBytes = 0;
    for (long one : pids) {
      cpuMicros += ProcessStat.read(proc, one).map(ProcessStat::cpuMicros).orElse(0L);
      residentBytes += residentBytes(proc.resolve(Long.toString(one)));
    }
    return new ProcessTree(cpuMicros, residentBytes);
  }

  private static long residentBytes(Path folder) {
    // An old kernel has no sum of the proportional sizes; what is resident is the next best.
    var kibibytes = KernelFile.keyed(folder.resolve("smaps_rollup")).get("Pss");
    if (kibibytes == null) {
      kibibytes = KernelFile.keyed(folder.resolve("status")).getOrDefault("VmRSS", 0L);
    }
    return kibibytes * 1024;
  }
}
