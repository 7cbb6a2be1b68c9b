package dev.queencell.cell.status;

import dev.queencell.cell.cgroup.Caps;
import dev.queencell.cell.cgroup.Cgroups;
import dev.queencell.cell.cgroup.GroupUsage;
import java.util.Optional;

/**
 * The CPU and memory limits of one control group and its usage, as the kernel reports them.
 *
 * @param caps the group's own
 * @param tightest what is left of them under the groups above it
 */
record GroupUse(Caps caps, Caps tightest, GroupUsage usage) {
  /** What a cell without groups has. */
  static final GroupUse NONE = new GroupUse(Caps.NONE, Caps.NONE, GroupUsage.UNKNOWN);

  /**
   * The group as it is now; {@link #NONE} where this machine has no groups, for an empty name and
   * for a group that is gone.
   */
  static GroupUse read(Optional<Cgroups> cgroups, String name) {
    return cgroups
        .filter(groups -> !name.isEmpty() && groups.exists(name))
        .map(groups ->
            new GroupUse(groups.caps(name), groups.tightestCaps(name), groups.usage(name)))
        .orElse(NONE);
  }

  /** The same on a machine that may have less than the caps allow. */
  GroupUse within(Caps machine) {
    return new GroupUse(caps, tightest.within(machine), usage);
  }
}
