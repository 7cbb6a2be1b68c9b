package dev.queencell.broker.host;

import static dev.queencell.platform.process.KernelFile.lines;
import static dev.queencell.platform.process.KernelFile.number;
import static dev.queencell.platform.process.KernelFile.words;

import dev.queencell.platform.process.CgroupFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;

/**
 * Detects CPU saturation from Linux's {@code /proc} and cgroup files. Two limits count: the CPU cap
 * of any control group above the broker, in version 1 or 2, and the CPUs that the broker may run
 * on, which a cpuset can restrict. The files need no privileges; a limit whose files are missing is
 * never reached. Used by one thread, whose time waiting for a CPU it also reads.
 */
final class KernelCpuGauge implements CpuGauge {
  /** A capped group is throttled in some periods well before it averages its whole quota. */
  private static final double CAP_SHARE_FULL = 0.85;

  private static final double MACHINE_SHARE_FULL = 0.9;

  /** On a machine that others keep busy, a broker that uses fewer CPUs is not the cause. */
  private static final double BROKER_CPUS_MIN = 0.2;

  /**
   * A busy machine does not count as full while the thread waits for a CPU for less than this share
   * of its time.
   */
  private static final double WAIT_SHARE_FULL = 0.2;

  /** The columns of {@code /proc/stat} up to stolen time; two of them are idle time. */
  private static final int TICK_COLUMNS = 8;

  private static final int IDLE_COLUMN = 4;
  private static final int IO_WAIT_COLUMN = 5;

  private static final Pattern CPU_RANGE = Pattern.compile("(\\d+)(?:-(\\d+))?");

  /** A control group, with the CPU time that it had used at the last reading. */
  private static final class Group {
    final CgroupFiles files;
    double usedMicros = Double.NaN;

    Group(CgroupFiles files) {
      this.files = files;
    }
  }

  private final Path root;
  private final LongSupplier nanoTime;
  private final LongSupplier brokerMicros;

  /** Found at the first reading: a broker may be moved into its group just after its start. */
  private List<Group> groups;

  private long readAtNanos;
  private long brokerMicrosBefore;
  private Set<String> rowsBefore = Set.of();
  private double ticksBefore = Double.NaN;
  private double idleTicksBefore;
  private double waitedMicrosBefore;

  /**
   * Creates a gauge without reading anything.
   *
   * @param root holds {@code proc} and {@code sys}
   * @param brokerMicros supplies the CPU time of this process
   */
  KernelCpuGauge(Path root, LongSupplier nanoTime, LongSupplier brokerMicros) {
    this.root = root;
    this.nanoTime = nanoTime;
    this.brokerMicros = brokerMicros;
  }

  @Override
  public boolean wasFull() {
    if (groups == null) {
      groups = findGroups();
    }
    long now = nanoTime.getAsLong();
    double passedMicros = (now - readAtNanos) / 1e3;
    readAtNanos = now;
    long broker = brokerMicros.getAsLong();
    double waitedMicros = number(words(root.resolve("proc/thread-self/schedstat")), 1) / 1_000;
    // Shares of the time since the last reading; NaN where the kernel reports none.
    double cap = capShare(passedMicros);
    double machine = machineShare();
    double waited = (waitedMicros - waitedMicrosBefore) / passedMicros;
    double brokerCpus = (broker - brokerMicrosBefore) / passedMicros;
    waitedMicrosBefore = waitedMicros;
    brokerMicrosBefore = broker;
    boolean lacksCpu = Double.isNaN(waited) || waited >= WAIT_SHARE_FULL;
    return cap >= CAP_SHARE_FULL
        || (lacksCpu && machine > MACHINE_SHARE_FULL && brokerCpus >= BROKER_CPUS_MIN);
  }

  /** The used share of the most used cap; 0 without a cap. */
  private double capShare(double passedMicros) {
    double highest = 0;
    for (var group : groups) {
      // The cap is read each time, since an operator may change it while the cell runs.
      double capCpus = group.files.capCpus();
      double usedMicros = Double.isNaN(capCpus) ? Double.NaN : group.files.usedCpuMicros();
      double share = (usedMicros - group.usedMicros) / (capCpus * passedMicros);
      highest = Double.isNaN(share) ? highest : Math.max(highest, share);
      group.usedMicros = usedMicros;
    }
    return highest;
  }

  private double machineShare() {
    var rows = allowedRows();
    double ticks = 0;
    double idleTicks = 0;
    for (var columns : cpuRows()) {
      if (rows.contains(columns.getFirst())) {
        for (int column = 1; column <= TICK_COLUMNS; column++) {
          ticks += number(columns, column);
        }
        idleTicks += number(columns, IDLE_COLUMN) + number(columns, IO_WAIT_COLUMN);
      }
    }
    // The sums of different CPUs can't be compared.
    double passedTicks =
        rows.equals(rowsBefore) && ticks > ticksBefore ? ticks - ticksBefore : Double.NaN;
    double share = 1 - (idleTicks - idleTicksBefore) / passedTicks;
    rowsBefore = rows;
    ticksBefore = ticks;
    idleTicksBefore = idleTicks;
    return share;
  }

  /** The names in {@code /proc/stat} of the allowed CPUs; of their total, if those are unknown. */
  private Set<String> allowedRows() {
    var rows = new HashSet<String>();
    for (var line : lines(root.resolve("proc/self/status"))) {
      if (line.startsWith("Cpus_allowed_list:")) {
        for (var range = CPU_RANGE.matcher(line); range.find(); ) {
          int last = Integer.parseInt(range.group(range.group(2) == null ? 1 : 2));
          for (int cpu = Integer.parseInt(range.group(1)); cpu <= last; cpu++) {
            rows.add("cpu" + cpu);
          }
        }
      }
    }
    return rows.isEmpty() ? Set.of("cpu") : rows;
  }

  /**
   * The broker's group and those above it. In a container of version 1 only the top one exists, and
   * that is the container's.
   */
  private List<Group> findGroups() {
    var mount = root.resolve("sys/fs/cgroup");
    boolean unified = Files.exists(mount.resolve("cgroup.controllers"));
    var lines = lines(root.resolve("proc/self/cgroup"));
    return CgroupFiles.ofProcess(mount, lines, unified ? "" : "cpu").stream()
        .map(Group::new)
        .toList();
  }

  private List<List<String>> cpuRows() {
    try (var lines = Files.lines(root.resolve("proc/stat"))) {
      return lines
          .takeWhile(line -> line.startsWith("cpu"))
          .map(line -> List.of(line.split(" +", -1)))
          .toList();
    } catch (IOException | UncheckedIOException e) {
      return List.of();
    }
  }
}
