package dev.queencell.cell.cgroup;

/**
 * The CPU and memory limits of a Linux control group.
 *
 * @param cpus CPUs, fractions allowed; 0 means no cap
 * @param memoryBytes memory with its page cache; 0 means no cap
 */
public record Caps(double cpus, long memoryBytes) {
  /** No cap at all. */
  public static final Caps NONE = new Caps(0, 0);

  /** The span over which the kernel enforces a CPU cap; its own default. */
  static final long PERIOD_MICROS = 100_000;

  /** The kernel refuses less. */
  private static final long QUOTA_MICROS_MIN = 1_000;

  /**
   * Checks the values.
   *
   * @throws IllegalArgumentException for a negative number or one that is none
   */
  public Caps {
    if (!(cpus >= 0 && cpus <= 1e6) || memoryBytes < 0) {
      throw new IllegalArgumentException(
          "caps are %s CPUs and %d bytes; they take numbers from 0 (no cap)"
              .formatted(cpus, memoryBytes));
    }
  }

  /** The caps in the units of the command line: CPUs and GiB. */
  public static Caps of(double cpus, double memoryGib) {
    return new Caps(cpus, Math.round(memoryGib * (1L << 30)));
  }

  /** For CPU and for memory, the lower cap of the two. */
  Caps tighter(Caps other) {
    return new Caps(
        lower(cpus, other.cpus), (long) lower((double) memoryBytes, (double) other.memoryBytes));
  }

  /** These caps, cut down to what a machine has. No cap stays none. */
  public Caps within(Caps machine) {
    var cut = tighter(machine);
    return new Caps(cpus == 0 ? 0 : cut.cpus, hasMemory() ? cut.memoryBytes : 0);
  }

  private static double lower(double one, double other) {
    return one == 0 || other == 0 ? one + other : Math.min(one, other);
  }

  /** CPU time per {@link #PERIOD_MICROS}, or the kernel's value for no cap. */
  String quotaMicrosOr(String none) {
    long quota = Math.max(QUOTA_MICROS_MIN, Math.round(cpus * PERIOD_MICROS));
    return cpus > 0 ? Long.toString(quota) : none;
  }

  String memoryBytesOr(String none) {
    return hasMemory() ? Long.toString(memoryBytes) : none;
  }

  boolean hasMemory() {
    return memoryBytes > 0;
  }

  static double cpusOf(long quotaMicros, long periodMicros) {
    return quotaMicros <= 0 ? 0 : (double) quotaMicros / periodMicros;
  }
}
