package dev.queencell.loader.record;

import dev.queencell.platform.process.CgroupFiles;
import dev.queencell.platform.process.KernelFile;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The CPU and memory limits of this process: the tightest of its Linux control group and that
 * group's ancestors, in cgroup v1 or v2.
 *
 * @param cpuCores null when nothing limits it
 * @param memoryBytes null when nothing limits it
 */
record Cgroup(String path, Double cpuCores, Long memoryBytes) {
  private static final Path ROOT = Path.of("/sys/fs/cgroup");

  static Cgroup ofThisProcess() {
    return of(KernelFile.lines(Path.of("/proc/self/cgroup")), ROOT);
  }

  /** Reads the limits of the process with these lines in its {@code /proc/PID/cgroup}. */
  static Cgroup of(List<String> lines, Path root) {
    var unified = CgroupFiles.ofProcess(root, lines, "");
    var cpu = CgroupFiles.ofProcess(root, lines, "cpu");
    var memory = CgroupFiles.ofProcess(root, lines, "memory");
    var memoryBytes = tightest(memory, unified, CgroupFiles::capMemoryBytes);
    return new Cgroup(
        Stream.concat(cpu.stream(), unified.stream())
            .findFirst()
            .map(own -> "/" + own.name())
            .orElse(null),
        tightest(cpu, unified, CgroupFiles::capCpus),
        memoryBytes == null ? null : Long.valueOf(memoryBytes.longValue()));
  }

  /** The lowest cap among the groups of both versions; null if none is set. */
  private static Double tightest(
      List<CgroupFiles> v1, List<CgroupFiles> v2, Function<CgroupFiles, Double> cap) {
    return Stream.concat(v1.stream(), v2.stream())
        .map(cap)
        .filter(Double::isFinite)
        .min(Double::compare)
        .orElse(null);
  }
}
