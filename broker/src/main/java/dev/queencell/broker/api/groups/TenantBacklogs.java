package dev.queencell.broker.api.groups;

import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.GroupCalls;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;

/**
 * Handles {@code GET /api/v1/system/backlogs}, the operator's list of tenants with a backlog, dead
 * letters or skipping schedules. It also counts their possibly stalled consumer groups. The numbers
 * come from memory. The broker's single writer thread adds them up in short steps, and serves
 * requests between the steps.
 *
 * <p>The tenant-state service (the control plane) also reads the list, to choose the tenants that
 * it checks for incidents such as a stall.
 *
 * @param lastSkipMicros supplies, for the present time, when a cron schedule of each tenant last
 *     kept skipping its runs
 */
public record TenantBacklogs(WriterCalls calls, LongFunction<Map<UUID, Long>> lastSkipMicros) {
  /**
   * One tenant's row in the operator's list of backlogs.
   *
   * @param backlog the sum over each queue's slowest group
   * @param backlogOfAllGroups also changes when a faster group catches up or falls behind
   * @param unattended some group has a backlog and no consumer, whether or not a message is due; or
   *     its next message has waited until it left the cache
   * @param lastSkipMicros when a cron schedule last kept skipping its runs; 0 for none
   */
  public record Sum(
      UUID tenant,
      long backlog,
      long backlogOfAllGroups,
      long deadLetters,
      long troubledGroups,
      boolean unattended,
      long lastSkipMicros) {
    Sum plus(Sum other) {
      return new Sum(
          tenant,
          backlog + other.backlog,
          backlogOfAllGroups + other.backlogOfAllGroups,
          deadLetters + other.deadLetters,
          troubledGroups + other.troubledGroups,
          unattended || other.unattended,
          Math.max(lastSkipMicros, other.lastSkipMicros));
    }
  }

  public void register(ApiRoutes routes) {
    routes.get("/api/v1/system/backlogs", _ -> Document.of("tenants", calls.inOneTerm(this::sums)));
  }

  public List<Sum> sums(Term term) {
    var byTenant = new HashMap<UUID, Sum>();
    GroupCalls.forEachBacklog(term, queue -> byTenant.merge(queue.tenant(), sum(queue), Sum::plus));
    GroupCalls.summaries(term)
        .forEach((tenant, unloaded) -> byTenant.put(tenant, sum(term, tenant, unloaded)));
    lastSkipMicros
        .apply(term.nowMicros())
        .forEach((tenant, micros) ->
            byTenant.merge(tenant, new Sum(tenant, 0, 0, 0, 0, false, micros), Sum::plus));
    return byTenant.values().stream()
        .filter(sum -> sum.backlog > 0 || sum.deadLetters > 0 || sum.lastSkipMicros > 0)
        .toList();
  }

  private static Sum sum(Term term, UUID tenant, TenantSummary unloaded) {
    return GroupCalls.copiedBacklog(term, tenant, unloaded)
        .map(copy -> sum(copy, _ -> unloaded.lag().backlog()))
        .orElseGet(() -> estimate(tenant, unloaded));
  }

  /** Without copies of its groups, a tenant is taken to have no consumer. */
  private static Sum estimate(UUID tenant, TenantSummary unloaded) {
    long troubled = unloaded.lag().troubledGroups();
    boolean unattended = troubled > 0 || (unloaded.groups() > 0 && unloaded.pending() > 0);
    return new Sum(
        tenant,
        unloaded.pending(),
        unloaded.lag().backlog(),
        unloaded.deadLetters().count(),
        troubled,
        unattended,
        0);
  }

  /** This list reads no message, so an uncached one has no age that could raise an alarm. */
  private static boolean isUnattended(GroupView group) {
    return (group.lag() > 0 && !group.hasConsumer())
        || group.lagging().anyMatch(cursor -> cursor.dueAt == null);
  }

  private static Sum sum(GroupCommands.QueueBacklog queue) {
    return sum(
        queue,
        groups ->
            groups.isEmpty() ? queue.messages() : groups.stream().mapToLong(GroupView::lag).sum());
  }

  private static Sum sum(
      GroupCommands.QueueBacklog queue, ToLongFunction<List<GroupView>> backlogOf) {
    var groups = queue.groups().stream().map(GroupView::new).toList();
    long troubled = groups.stream().filter(GroupView::isInTrouble).count();
    boolean unattended = groups.stream().anyMatch(TenantBacklogs::isUnattended);
    long ofAllGroups = backlogOf.applyAsLong(groups);
    return new Sum(
        queue.tenant(),
        queue.messages(),
        ofAllGroups,
        queue.deadLetters(),
        troubled,
        unattended,
        0);
  }
}
