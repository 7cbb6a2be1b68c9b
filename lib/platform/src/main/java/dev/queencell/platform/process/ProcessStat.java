package dev.queencell.platform.process;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The state, CPU time and memory of one process, from {@code /proc/PID/stat}.
 *
 * @param name the command's name, at most 15 characters
 * @param parent the parent's pid; 0 when it can't be seen from here
 * @param startTicks when it started, in clock ticks since boot; with the pid it identifies one
 *     process
 * @param childrenMicros user and system time of its ended children
 * @param residentBytes with the pages that it shares
 */
public record ProcessStat(
    String name,
    boolean isZombie,
    long parent,
    long startTicks,
    long userMicros,
    long systemMicros,
    long childrenMicros,
    long residentBytes) {
  public static final Path PROC = Path.of("/proc");

  /** The unit of times in {@code /proc}: 100 a second on every Linux that runs a JVM. */
  public static final long MICROS_PER_TICK = 10_000;

  // Fields of /proc/PID/stat behind the command's name.
  private static final int STATE = 0;
  private static final int PARENT = 1;
  private static final int USER_TICKS = 11;
  private static final int SYSTEM_TICKS = 12;
  private static final int CHILDREN_USER_TICKS = 13;
  private static final int CHILDREN_SYSTEM_TICKS = 14;
  private static final int START_TICKS = 19;
  private static final int RESIDENT_PAGES = 21;

  private static final long PAGE_BYTES = 4096;

  /** Reads this process; all zeros on a system that reports none. */
  public static ProcessStat own() {
    return parse(PROC.resolve("self/stat")).orElse(new ProcessStat("", false, 0, 0, 0, 0, 0, 0));
  }

  /** Reads a process; empty when there is none with this id or it is a zombie. */
  public static Optional<ProcessStat> read(Path proc, long pid) {
    return readAlsoZombie(proc, pid).filter(stat -> !stat.isZombie());
  }

  /** Reads a process or a zombie, whose CPU time does not count for its parent yet. */
  public static Optional<ProcessStat> readAlsoZombie(Path proc, long pid) {
    return parse(proc.resolve(pid + "/stat"));
  }

  private static Optional<ProcessStat> parse(Path file) {
    // The command's name stands in brackets and may hold anything, also brackets and line ends.
    var text = String.join(" ", KernelFile.lines(file));
    int nameEnd = text.lastIndexOf(')');
    if (nameEnd < 0) {
      return Optional.empty();
    }
    var fields = text.substring(nameEnd + 2).split(" ", -1);
    return Optional.of(
        new ProcessStat(
            text.substring(text.indexOf('(') + 1, nameEnd),
            fields[STATE].equals("Z"),
            Long.parseLong(fields[PARENT]),
            Long.parseLong(fields[START_TICKS]),
            micros(fields[USER_TICKS]),
            micros(fields[SYSTEM_TICKS]),
            micros(fields[CHILDREN_USER_TICKS]) + micros(fields[CHILDREN_SYSTEM_TICKS]),
            Long.parseLong(fields[RESIDENT_PAGES]) * PAGE_BYTES));
  }

  private static long micros(String ticks) {
    return Long.parseLong(ticks) * MICROS_PER_TICK;
  }

  public long ownCpuMicros() {
    return userMicros + systemMicros;
  }

  /** Its own CPU time, and that of its ended children. */
  public long cpuMicros() {
    return ownCpuMicros() + childrenMicros;
  }

  /** How long it has run, given how long the machine has. */
  public long uptimeMs(long machineUptimeMs) {
    return Math.max(0, machineUptimeMs - startTicks * MICROS_PER_TICK / 1000);
  }
}
