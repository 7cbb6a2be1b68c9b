package dev.queencell.measure.sample;

import dev.queencell.cell.cgroup.Caps;
import dev.queencell.cell.cgroup.Cgroups;
import dev.queencell.cell.cgroup.GroupUsage;
import java.util.List;
import java.util.function.Function;

/**
 * The functions with which a benchmark's resource sampler reads a Linux control group by its name:
 * its usage, its processes and its limits.
 */
record Groups(
    int version,
    Function<String, GroupUsage> usage,
    Function<String, List<Long>> processes,
    Function<String, Caps> caps) {
  /** A machine without groups. */
  static final Groups NONE = new Groups(0, _ -> GroupUsage.UNKNOWN, _ -> List.of(), _ -> Caps.NONE);

  static Groups of(Cgroups kernel) {
    return new Groups(kernel.version(), kernel::usage, kernel::processes, kernel::caps);
  }
}
