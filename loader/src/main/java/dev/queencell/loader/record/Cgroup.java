package dev.queencell.loader.record;

import dev.queencell.cell.kernel.KernelFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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

  /** Version 1 writes "no limit" as a number near 2^63. */
  private static final long UNLIMITED_BYTES = 1L << 60;

  static Cgroup ofThisProcess() {
    return of(KernelFile.lines(Path.of("/proc/self/cgroup")), ROOT);
  }

  /** Reads the limits of the process with these lines in its {@code /proc/PID/cgroup}. */
  static Cgroup of(List<String> lines, Path root) {
    String path = null;
    var groups = new ArrayList<Path>();
    for (var line : lines) {
      var parts = line.split(":", 3);
      // Version 2 names no controller, and has one tree for all.
      for (var controller : List.of("", "cpu", "memory")) {
        if (parts.length == 3 && List.of(parts[1].split(",")).contains(controller)) {
          var top = root.resolve(controller);
          var own = Path.of(top + parts[2]).normalize();
          Stream.iterate(own, group -> group.startsWith(top), Path::getParent).forEach(groups::add);
          if (controller.equals("cpu") || (controller.isEmpty() && path == null)) {
            path = parts[2];
          }
        }
      }
    }
    return new Cgroup(
        path,
        groups.stream().flatMap(Cgroup::cpuLimit).min(Double::compare).orElse(null),
        groups.stream().flatMap(Cgroup::memoryLimit).min(Long::compare).orElse(null));
  }

  /** A quota and its period; without a limit the quota is "max" or -1. */
  private static Stream<Double> cpuLimit(Path group) {
    var numbers = numbers(group, "cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us").toList();
    return numbers.size() == 2 ? Stream.of(numbers.get(0) / (double) numbers.get(1)) : Stream.of();
  }

  private static Stream<Long> memoryLimit(Path group) {
    return numbers(group, "memory.max", "memory.limit_in_bytes").filter(n -> n < UNLIMITED_BYTES);
  }

  /** The numbers without a sign in those of the files that the group has. */
  private static Stream<Long> numbers(Path group, String... files) {
    return Stream.of(files)
        .flatMap(file -> Stream.of(KernelFile.firstLine(group.resolve(file)).split(" ")))
        .filter(word -> word.matches("\\d+"))
        .map(Long::valueOf);
  }
}
