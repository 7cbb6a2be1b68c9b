package dev.queencell.platform.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A snapshot of this machine's processes from {@code /proc}. Where a service has no cgroup of its
 * own, its usage is that of its process and all descendants.
 *
 * <p>CPU time includes exited children, once their parent has waited for them, so that the sum over
 * a tree does not go down when PostgreSQL ends a backend. Immutable.
 */
public record ProcFs(Path root, Map<Long, ProcessStat> processes, Map<Long, List<Long>> children) {
  /** Fields of the first line of {@code /proc/stat} that are not idle: all but 4 and 5. */
  private static final int[] BUSY_FIELDS = {1, 2, 3, 6, 7, 8};

  /** Takes a snapshot. A process that ends meanwhile is left out. */
  public static ProcFs read(Path root) {
    var processes = new HashMap<Long, ProcessStat>();
    try (var entries = Files.newDirectoryStream(root, "[0-9]*")) {
      for (var entry : entries) {
        long pid = Long.parseLong(entry.getFileName().toString());
        ProcessStat.readAlsoZombie(root, pid).ifPresent(process -> processes.put(pid, process));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    var byParent = Collectors.groupingBy((Long pid) -> processes.get(pid).parent());
    return new ProcFs(root, processes, processes.keySet().stream().collect(byParent));
  }

  /**
   * CPU time that was not idle since the machine started, summed over its CPUs: what ran, and what
   * the machine's own host gave to somebody else meanwhile. 0 where the kernel does not report it.
   */
  public static long machineMicros(Path root) {
    // cpu  user nice system idle iowait irq softirq steal …; a guest's time is in user already.
    var fields = KernelFile.firstLine(root.resolve("stat")).strip().split("\\s+", -1);
    long ticks = 0;
    for (int field : BUSY_FIELDS) {
      ticks += field < fields.length ? Long.parseLong(fields[field]) : 0;
    }
    return ticks * ProcessStat.MICROS_PER_TICK;
  }

  /** A process that is there. */
  public ProcessStat stat(long pid) {
    return processes.get(pid);
  }

  /** Whether the first of two processes started first; of two in one tick, the lower pid did. */
  public boolean isOlder(long pid, long other) {
    if (!has(other)) {
      return true;
    }
    int order = Long.compare(processes.get(pid).startTicks(), processes.get(other).startTicks());
    return order == 0 ? pid < other : order < 0;
  }

  /** The command line; empty when the process is gone or the kernel's own. */
  public List<String> arguments(long pid) {
    var lines = KernelFile.lines(root.resolve(Long.toString(pid)).resolve("cmdline"));
    return lines.isEmpty() ? List.of() : List.of(lines.getFirst().split("\0"));
  }

  public boolean has(long pid) {
    return processes.containsKey(pid);
  }

  /** Identifies one process uniquely, since a pid may be reused. */
  public String generation(long pid) {
    return pid + "@" + processes.get(pid).startTicks();
  }

  /** The process among these that started first; nothing when all are gone. */
  public Optional<Long> oldest(List<Long> pids) {
    return pids.stream()
        .filter(this::has)
        .min(Comparator.comparingLong(pid -> stat(pid).startTicks()));
  }

  /** A process with all its descendants, itself first; empty when it is gone. */
  public List<Long> tree(long pid) {
    var found = new ArrayList<Long>(has(pid) ? List.of(pid) : List.of());
    for (int i = 0; i < found.size(); i++) {
      found.addAll(children.getOrDefault(found.get(i), List.of()));
    }
    return found;
  }

  public long cpuMicros(Collection<Long> tree) {
    return tree.stream().mapToLong(pid -> processes.get(pid).cpuMicros()).sum();
  }

  /** Resident memory, and the part of it that maps files. */
  public record Memory(long bytes, long fileBytes) {}

  /**
   * Memory of a tree without counting a shared page once per process: the private pages of all, and
   * of the pages that they share the largest part that one of them has mapped.
   */
  public Optional<Memory> memory(List<Long> tree) {
    long own = 0;
    long files = 0;
    long shared = 0;
    boolean known = false;
    for (var pid : tree) {
      var status = KernelFile.keyed(root.resolve(pid + "/status"));
      known |= status.containsKey("RssAnon");
      own += status.getOrDefault("RssAnon", 0L);
      files = Math.max(files, status.getOrDefault("RssFile", 0L));
      shared = Math.max(shared, status.getOrDefault("RssShmem", 0L));
    }
    return known
        ? Optional.of(new Memory((own + files + shared) * 1024, files * 1024))
        : Optional.empty();
  }

  /**
   * Memory of a tree, with each shared page divided among its users. More exact than {@link
   * #memory}, but the kernel walks all pages for it, which is too slow to sample.
   */
  public long proportionalBytes(List<Long> tree) {
    long kibibytes = 0;
    for (long pid : tree) {
      // Another user's process, or an old kernel, shows only what is resident.
      var share = KernelFile.keyed(root.resolve(pid + "/smaps_rollup")).get("Pss");
      kibibytes += share == null ? stat(pid).residentBytes() / 1024 : share;
    }
    return kibibytes * 1024;
  }

  /** What one process read from and wrote to storage; empty when this user may not see it. */
  public Map<String, Long> io(long pid) {
    return KernelFile.keyed(root.resolve(pid + "/io"));
  }
}
