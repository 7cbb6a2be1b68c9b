package dev.queencell.cell.status;

import dev.queencell.cell.cgroup.Caps;
import dev.queencell.platform.process.KernelFile;
import java.math.BigInteger;
import java.nio.file.Path;

/** Reads how many CPUs and how much memory the machine has for a process, whatever its caps. */
final class Machine {
  private static final String AFFINITY = "Cpus_allowed:";

  private Machine() {}

  /** The process's affinity reflects a cpuset, but may also name CPUs that are offline. */
  static Caps read(Path proc, long pid) {
    long online =
        KernelFile.lines(proc.resolve("stat")).stream()
            .filter(line -> line.matches("cpu\\d.*"))
            .count();
    long allowed =
        KernelFile.lines(proc.resolve(pid + "/status")).stream()
            .filter(line -> line.startsWith(AFFINITY))
            .map(line -> line.substring(AFFINITY.length()).strip().replace(",", ""))
            .mapToLong(mask -> new BigInteger(mask, 16).bitCount())
            .findFirst()
            .orElse(online);
    long memoryKib = KernelFile.keyed(proc.resolve("meminfo")).getOrDefault("MemTotal", 0L);
    return new Caps((double) Math.min(online, allowed), memoryKib * 1024);
  }
}
