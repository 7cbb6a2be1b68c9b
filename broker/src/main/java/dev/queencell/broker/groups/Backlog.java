package dev.queencell.broker.groups;

import dev.queencell.broker.engine.GroupCommands;
import java.util.ArrayList;
import java.util.List;

/**
 * The backlog of a group, as a sample of the metrics page.
 *
 * @param group with the cursors that lag most; null for a queue that no group reads, and for the
 *     sum of the groups that a bounded page leaves out
 */
record Backlog(List<String> labels, long messages, GroupView group) {
  /** False for a group whose backlog is beyond those that are looked up. */
  boolean hasAge() {
    return messages == 0 || !group.cursors.isEmpty();
  }

  /** The samples of the listed groups, then the sum of the others. */
  static List<Backlog> of(GroupCommands.LargestBacklogs largest) {
    var backlogs = new ArrayList<Backlog>();
    for (var one : largest.listed()) {
      var group = one.group() == null ? null : new GroupView(one.group());
      var labels = labels(one.tenant().toString(), one.queue(), group == null ? "" : group.name);
      backlogs.add(new Backlog(labels, one.messages(), group));
    }
    if (largest.otherMessages() > 0) {
      backlogs.add(new Backlog(labels("other", "other", "other"), largest.otherMessages(), null));
    }
    return backlogs;
  }

  private static List<String> labels(String tenant, String queue, String group) {
    return List.of("group", group, "queue", queue, "tenant", tenant);
  }
}
