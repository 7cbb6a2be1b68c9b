package dev.queencell.cell.plan;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/**
 * The CPUs and memory that all processes of a queue installation may use together, from which their
 * settings are computed.
 *
 * @param cpus CPUs to size for, fractions allowed
 * @param memoryBytes memory to size for
 * @param cpuCapped whether a cap on CPU was requested
 * @param memoryCapped whether a cap on memory was requested
 */
public record Budget(double cpus, long memoryBytes, boolean cpuCapped, boolean memoryCapped) {
  /** The smallest cell whose five processes fit. */
  public static final double CPUS_MIN = 0.5;

  public static final double MEMORY_GIB_MIN = 1;
  public static final double CPUS_MAX = 1024;
  public static final double MEMORY_GIB_MAX = 4096;

  static final long MIB = 1L << 20;
  static final long GIB = 1L << 30;

  /**
   * The CPUs and memory of the machine or container.
   *
   * @param cpus CPUs online
   * @param memoryBytes physical memory
   */
  public record Host(int cpus, long memoryBytes) {
    /** This machine; in a container what that may use, not what its machine has. */
    public static Host here() {
      var machine = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
      return new Host(machine.getAvailableProcessors(), machine.getTotalMemorySize());
    }
  }

  /**
   * Reads what the user asked for. Without a cap, and with one above what the machine has, a cell
   * is sized for the whole machine.
   *
   * @param cpus CPUs, fractions allowed; 0 means no cap
   * @param memoryGib GiB, fractions allowed; 0 means no cap
   * @throws IllegalArgumentException outside of the limits above
   */
  public static Budget of(double cpus, double memoryGib, Host host) {
    requireInside("--cpus", cpus, CPUS_MIN, CPUS_MAX, "CPUs");
    requireInside("--mem", memoryGib, MEMORY_GIB_MIN, MEMORY_GIB_MAX, "GiB");
    double sizedCpus = cpus == 0 ? host.cpus() : Math.min(cpus, host.cpus());
    long sizedMemory =
        memoryGib == 0
            ? host.memoryBytes()
            : Math.min(Math.round(memoryGib * GIB), host.memoryBytes());
    // A machine below the smallest cell gets that cell's sizes, which are only ceilings.
    sizedMemory = Math.max(sizedMemory, Math.round(MEMORY_GIB_MIN * GIB));
    return new Budget(
        Math.max(sizedCpus, CPUS_MIN), sizedMemory / MIB * MIB, cpus != 0, memoryGib != 0);
  }

  /** CPUs as a whole number of processors, for what can only count them. */
  int processors() {
    return (int) Math.ceil(cpus);
  }

  /** The share of the memory, within limits, in whole MiB. */
  long share(double fraction, long minBytes, long maxBytes) {
    return Math.clamp((long) (memoryBytes * fraction) / MIB * MIB, minBytes, maxBytes);
  }

  /**
   * A size that starts at {@code atMinimumBytes} for the smallest cell and takes the fraction of
   * whatever memory there is beyond that one.
   */
  long growing(long atMinimumBytes, double fraction, long maxBytes) {
    double beyond = memoryBytes - MEMORY_GIB_MIN * GIB;
    return Math.min(atMinimumBytes + (long) (beyond * fraction) / MIB * MIB, maxBytes);
  }

  private static void requireInside(
      String option, double value, double min, double max, String unit) {
    if (value != 0 && !(value >= min && value <= max)) {
      throw new IllegalArgumentException(
          "%s is %s; it takes %s to %s %s, fractions allowed, or 0 for no cap"
              .formatted(option, text(value), text(min), text(max), unit));
    }
  }

  /** A number without trailing zeros: {@code 1}, {@code 0.5}. */
  static String text(double value) {
    return value == Math.rint(value) && Math.abs(value) < 1e9
        ? Long.toString((long) value)
        : Double.toString(value);
  }
}
