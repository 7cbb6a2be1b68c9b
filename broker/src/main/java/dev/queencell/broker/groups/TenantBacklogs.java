package dev.queencell.broker.groups;

import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.http.ApiRoutes;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.writer.GroupCalls;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import java.util.HashMap;
import java.util.List;
import java.util.UUID;

/**
 * {@code GET /api/v1/system/backlogs}: the backlog, dead letters and groups in trouble of every
 * tenant that has any, for the operator's list of tenants. The numbers come from memory. The writer
 * adds them up in short steps, and serves requests between the steps.
 */
public record TenantBacklogs(WriterCalls calls) {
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
    var byTenant = new HashMap<UUID, Sum>();
    GroupCalls.forEachBacklog(term, queue -> byTenant.merge(queue.tenant(), sum(queue), Sum::plus));
    GroupCalls.summaries(term)
        .forEach(
            (tenant, absent) ->
                byTenant.put(
                    tenant,
                    new Sum(
                        tenant,
                        absent.pending(),
                        absent.deadLetters().count(),
                        absent.lag().troubledGroups())));
    return byTenant.values().stream()
        .filter(sum -> sum.backlog > 0 || sum.deadLetters > 0)
        .toList();
  }

  private static Sum sum(GroupCommands.QueueBacklog queue) {
    long troubled =
        queue.groups().stream().map(GroupView::new).filter(GroupView::isInTrouble).count();
    return new Sum(queue.tenant(), queue.messages(), queue.deadLetters(), troubled);
  }
}
