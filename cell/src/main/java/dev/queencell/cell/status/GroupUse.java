package dev.queencell.cell.status;

import dev.queencell.cell.cgroup.Caps;
import dev.queencell.cell.cgroup.Cgroups;
import dev.queencell.cell.cgroup.GroupUsage;
import java.util.Optional;

/** The CPU and memory limits of one control group and its usage, as the kernel reports them. */
record GroupUse(Caps caps, GroupUsage usage) {
  /** What a cell without groups has. */
  static final GroupUse NONE = new GroupUse(Caps.NONE, GroupUsage.UNKNOWN);

  /**
   * The group as it is now; {@link #NONE} where this machine has no groups, for an empty name and
   * for a group that is gone.
   */
  static GroupUse read(Optional<Cgroups> cgroups, String name) {
    return cgroups
        .filter(groups -> !name.isEmpty() && groups.exists(name))
        .map(groups -> new GroupUse(groups.caps(name), groups.usage(name)))
        .orElse(NONE);
  }
}
