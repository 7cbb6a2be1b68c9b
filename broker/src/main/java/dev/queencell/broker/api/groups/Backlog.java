package dev.queencell.broker.api.groups;

import dev.queencell.broker.engine.GroupCommands;
import java.util.ArrayList;
import java.util.List;

/**
 * One sample of a consumer group's backlog for the Prometheus page, with its labels.
 *
 * @param group the group, with its positions in the partitions where it lags most; null for a queue
 *     that no group reads, and for the sums of the groups that a bounded page leaves out
 */
record Backlog(List<String> labels, long messages, GroupView group) {
  /** Whether the backlog's age is known; it is looked up only for a bounded number of groups. */
  boolean hasAge() {
    return messages == 0 || !group.cursors.isEmpty();
  }

  /** The samples of the listed groups, then the sums of the other and of the dormant groups. */
  static List<Backlog> of(GroupCommands.ListedBacklogs measured) {
    var backlogs = new ArrayList<Backlog>();
    for (var one : measured.listed()) {
      var group = one.group() == null ? null : new GroupView(one.group());
      var name = group == null ? "" : group.name;
      var labels = labels(one.tenant().toString(), one.queue(), name, one.plan());
      backlogs.add(new Backlog(labels, one.messages(), group));
    }
    addSum("other", measured.otherMessages(), backlogs);
    addSum("dormant", measured.dormantMessages(), backlogs);
    return backlogs;
  }

  private static void addSum(String name, long messages, List<Backlog> backlogs) {
    if (messages > 0) {
      backlogs.add(new Backlog(labels(name, name, name, ""), messages, null));
    }
  }

  private static List<String> labels(String tenant, String queue, String group, String plan) {
    return plan.isEmpty()
        ? List.of("group", group, "queue", queue, "tenant", tenant)
        : List.of("group", group, "plan", plan, "queue", queue, "tenant", tenant);
  }
}
