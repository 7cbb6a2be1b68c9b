package dev.queencell.broker.engine;

import java.util.List;
import java.util.Set;

/** The consumer groups that read a partition's queue, and their positions in the partition. */
public record Readers(Mode mode, List<ReadPosition> positions) {

  /**
   * How some queues are consumed: by the default group ({@code queue}), by named groups ({@code
   * bus}), by both, or by none. The count leaves out the default group.
   */
  public record Mode(boolean hasQueueMode, int busGroupsCount, String type) {
    /** The mode of the groups with these names. */
    public static Mode of(Set<String> groups) {
      if (groups.contains(PopRequest.QUEUE_MODE)) {
        return new Mode(true, groups.size() - 1, groups.size() > 1 ? "hybrid" : "queue");
      }
      return new Mode(false, groups.size(), groups.isEmpty() ? "none" : "bus");
    }
  }
}
