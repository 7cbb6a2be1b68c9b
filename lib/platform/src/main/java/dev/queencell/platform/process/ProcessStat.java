package dev.queencell.platform.process;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The state and CPU time of one process, from {@code /proc/PID/stat}.
 *
 * @param name the command's name, at most 15 characters
 * @param parent the parent's pid; 0 when it can't be seen from here
 * @param startTicks when it started, in clock ticks since boot; with the pid it identifies one
 *     process
 * @param ownCpuMicros user and system time so far
 * @param cpuMicros the same with that of its ended children
 */
public record ProcessStat(
    String name,
    boolean isZombie,
    long parent,
    long startTicks,
    long ownCpuMicros,
    long cpuMicros) {
  /** The unit of times in {@code /proc}: 100 a second on every Linux that runs a JVM. */
  public static final long MICROS_PER_TICK = 10_000;

  // Fields of /proc/PID/stat behind the command's name.
  private static final int STATE = 0;
  private static final int PARENT = 1;
  private static final int OWN_TICKS = 11;
  private static final int CHILDREN_TICKS = 13;
  private static final int START_TICKS = 19;

  /** Reads a process; empty when there is none with this id or it is a zombie. */
  public static Optional<ProcessStat> read(Path proc, long pid) {
    return readAlsoZombie(proc, pid).filter(stat -> !stat.isZombie());
  }

  /** Reads a process or a zombie, whose CPU time does not count for its parent yet. */
  public static Optional<ProcessStat> readAlsoZombie(Path proc, long pid) {
    // The command's name stands in brackets and may hold anything, also brackets and line ends.
    var text = String.join(" ", KernelFile.lines(proc.resolve(pid + "/stat")));
    int nameEnd = text.lastIndexOf(')');
    if (nameEnd < 0) {
      return Optional.empty();
    }
    var fields = text.substring(nameEnd + 2).split(" ", -1);
    long ownMicros = userAndSystemMicros(fields, OWN_TICKS);
    return Optional.of(
        new ProcessStat(
            text.substring(text.indexOf('(') + 1, nameEnd),
            fields[STATE].equals("Z"),
            Long.parseLong(fields[PARENT]),
            Long.parseLong(fields[START_TICKS]),
            ownMicros,
            ownMicros + userAndSystemMicros(fields, CHILDREN_TICKS)));
  }

  private static long userAndSystemMicros(String[] fields, int first) {
    return (Long.parseLong(fields[first]) + Long.parseLong(fields[first + 1])) * MICROS_PER_TICK;
  }

  /** How long it has run, given how long the machine has. */
  public long uptimeMs(long machineUptimeMs) {
    return Math.max(0, machineUptimeMs - startTicks * MICROS_PER_TICK / 1000);
  }
}
