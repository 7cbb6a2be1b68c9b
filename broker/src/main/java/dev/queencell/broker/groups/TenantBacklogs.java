package dev.queencell.broker.groups;

import dev.queencell.broker.http.ApiRoutes;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.writer.Group;
import dev.queencell.broker.writer.GroupCursor;
import dev.queencell.broker.writer.Queue;
import dev.queencell.broker.writer.QueueTasks;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.Writer;
import dev.queencell.broker.writer.WriterCalls;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.UUID;

/**
 * {@code GET /api/v1/system/backlogs}: the backlog, dead letters and groups in trouble of every
 * tenant that has any, for the operator's list of tenants. The numbers come from memory. The writer
 * adds them up in short steps, and serves requests between the steps.
 */
public record TenantBacklogs(WriterCalls calls) {
  /** A step ends with the queue that brings it to so many cursors. */
  private static final int CURSORS_PER_STEP = 2_000;

  /** The cursors by which a group is judged: those with the most deliveries of their message. */
  private static final int CURSORS_JUDGED_MAX = 8;

  record Sum(UUID tenant, long backlog, long deadLetters, long troubledGroups) {
    Sum plus(Sum other) {
      return new Sum(
          tenant,
          backlog + other.backlog,
          deadLetters + other.deadLetters,
          troubledGroups + other.troubledGroups);
    }
  }

  public void register(ApiRoutes routes) {
    routes.get(
        "/api/v1/system/backlogs",
        _ -> Document.of("tenants", calls.inOneTerm(TenantBacklogs::sums)));
  }

  private static List<Sum> sums(Term term) {
    var queues =
        WriterCalls.joined(term.ask(null, writer -> List.copyOf(writer.directory.queues())));
    var byTenant = new HashMap<UUID, Sum>();
    for (int done = 0; done < queues.size(); ) {
      var rest = queues.subList(done, queues.size());
      var step = WriterCalls.joined(term.ask(null, writer -> step(writer, rest)));
      step.forEach(sum -> byTenant.merge(sum.tenant, sum, Sum::plus));
      done += step.size();
    }
    return byTenant.values().stream()
        .filter(sum -> sum.backlog > 0 || sum.deadLetters > 0)
        .toList();
  }

  /** The sums of the first queues, one for each. */
  private static List<Sum> step(Writer writer, List<Queue> queues) {
    var sums = new ArrayList<Sum>();
    for (long cursors = 0; cursors < CURSORS_PER_STEP && sums.size() < queues.size(); ) {
      var queue = queues.get(sums.size());
      boolean deleted = writer.queues.find(queue.id) == null;
      sums.add(deleted ? new Sum(queue.key.tenant(), 0, 0, 0) : sum(writer, queue));
      cursors += 1 + (long) queue.partitions.size() * Math.max(1, queue.groups.size());
    }
    return sums;
  }

  private static Sum sum(Writer writer, Queue queue) {
    var view = QueueTasks.view(queue, null, false);
    long troubled =
        view.pending() == 0
            ? 0
            : queue.groups.values().stream()
                .filter(group -> new GroupView(writer, group, judged(group)).isInTrouble())
                .count();
    return new Sum(queue.key.tenant(), view.pending(), view.deadLetters(), troubled);
  }

  private static List<GroupCursor> judged(Group group) {
    return Groups.cursors(group).stream()
        .filter(GroupCursor::hasPending)
        .sorted(Comparator.comparingInt(cursor -> -cursor.attempts))
        .limit(CURSORS_JUDGED_MAX)
        .toList();
  }
}
