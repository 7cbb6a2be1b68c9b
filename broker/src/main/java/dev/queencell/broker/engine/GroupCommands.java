package dev.queencell.broker.engine;

import dev.queencell.platform.HttpProblem;
import java.util.List;
import java.util.UUID;

/** The arguments and outcomes of the commands on consumer groups. */
public interface GroupCommands {
  /** The names that identify a group's cursor in a partition. */
  record CursorKey(UUID tenant, String group, String queue, String partition) {}

  /**
   * The result of a manual action on a cursor, such as skipping a message; only {@link #DONE} has
   * changed anything.
   */
  enum Outcome {
    DONE,
    /** The queue, the group or the group's cursor in the partition does not exist. */
    NO_CURSOR,
    /** The message is completed or deleted, or an earlier message is not completed. */
    NOT_FIRST,
    /** The partition has no lease, or another one. */
    NOT_LEASED,
    /** The tenant is too far over its storage quota for another dead letter. */
    OVER_QUOTA
  }

  /**
   * The messages that one group has yet to complete in one queue.
   *
   * @param plan the code of the tenant's plan; empty while no proxy has sent it
   * @param group with the cursors that lag most; null for a queue that no group reads
   */
  record GroupBacklog(UUID tenant, String plan, String queue, long messages, GroupState group) {}

  /**
   * The consumer groups' backlogs that the metrics page lists, and the sums of all others.
   *
   * @param otherMessages the sum of the backlogs of active groups that are not listed
   * @param dormantMessages the sum of the backlogs of dormant groups that are not listed
   */
  record ListedBacklogs(List<GroupBacklog> listed, long otherMessages, long dormantMessages) {
    /** Groups with a backlog that a bounded list has, and whose ages are looked up. */
    public static final int GROUPS_MAX = 500;
  }

  /**
   * A queue's backlog, measured by its slowest consumer groups, and its dead letters.
   *
   * @param groups each with its most often delivered cursors; empty without a backlog
   */
  record QueueBacklog(UUID tenant, long messages, long deadLetters, List<GroupState> groups) {}

  /** The refusal of a pop or a seek that would make a group beyond the plan's limit. */
  static HttpProblem tooManyGroups(int groupsMax) {
    return new HttpProblem(
        403,
        "consumer group limit reached (%d groups); use a group that exists, or delete one"
            .formatted(groupsMax),
        "quota_exceeded");
  }
}
