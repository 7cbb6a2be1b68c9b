package dev.queencell.cell.cgroup;

import java.util.Map;
import java.util.OptionalLong;

/**
 * The resource usage of a Linux control group and its children: totals since its creation, and
 * current memory. A value is empty where the kernel does not report it.
 *
 * @param cpuMicros CPU time
 * @param throttledMicros time that runnable threads were held back by this group's own cap, summed
 *     over CPUs; a child of a capped group shows none
 * @param periods the number of scheduler periods in which the cap applied
 * @param throttledPeriods the periods in which the cap was reached
 * @param memoryBytes current memory, page cache included
 * @param memoryPeakBytes the peak of that memory
 * @param pageCacheBytes the part of the current memory that caches files, without shared memory
 * @param ioReadBytes read from devices
 * @param ioWriteBytes written to devices; version 1 does not see buffered writes
 * @param pressureMicros by {@code cpu}, {@code memory} and {@code io}: time in which some thread
 *     waited for it (PSI)
 */
public record GroupUsage(
    OptionalLong cpuMicros,
    OptionalLong throttledMicros,
    OptionalLong periods,
    OptionalLong throttledPeriods,
    OptionalLong memoryBytes,
    OptionalLong memoryPeakBytes,
    OptionalLong pageCacheBytes,
    OptionalLong ioReadBytes,
    OptionalLong ioWriteBytes,
    Map<String, Long> pressureMicros) {
  /** A usage whose values are all unknown. */
  public static final GroupUsage UNKNOWN = allUnknown(OptionalLong.empty());

  /** Makes the record's map its own. */
  public GroupUsage {
    pressureMicros = Map.copyOf(pressureMicros);
  }

  private static GroupUsage allUnknown(OptionalLong no) {
    return new GroupUsage(no, no, no, no, no, no, no, no, no, Map.of());
  }
}
