package dev.queencell.broker.features.timers;

import dev.queencell.api.plan.ScheduledRuns;
import dev.queencell.broker.api.queues.QueueSchedules;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Operations on a tenant's recurring timers (schedules). Deleting a queue cancels its schedules.
 * The proxy's periodic poll of tenants' usage blocks the schedules of tenants that may not push,
 * and reads their run counts for billing. A tenant that never had a schedule causes no database
 * access. Thread-safe.
 */
public record Schedules(EntryStore store) implements QueueSchedules {
  @Override
  public void cancelAll(UUID tenant, String queue) {
    var after = new EntryKey(tenant, EntryKey.Kind.TIMER, queue, "");
    while (hasTotals(tenant)) {
      var found = store.scheduleKeys(after, Limits.ENTRY_REMOVALS_MAX);
      if (found.isEmpty()) {
        return;
      }
      var keys = Stream.concat(found.stream(), Stream.of(ScheduleTotals.key(tenant))).toList();
      store.change(tenant, keys, context -> remove(context, tenant, found));
      after = found.getLast();
    }
  }

  @Override
  public Map<UUID, ScheduledRuns> reconcile(List<UUID> tenants, Set<UUID> blocked) {
    var having = tenants.stream().filter(this::hasTotals).toList();
    var runs = new HashMap<UUID, ScheduledRuns>();
    if (!having.isEmpty()) {
      var keys = having.stream().map(ScheduleTotals::key).toList();
      // It is scheduled as the broker's own work, not a tenant's.
      store.change(null, keys, context -> updateTotals(context, having, blocked, runs));
    }
    return runs;
  }

  boolean hasTotals(UUID tenant) {
    return store.sum(tenant, EntryKey.Kind.SCHEDULES).entries() > 0;
  }

  /**
   * Deletes the given schedules, even if they have run since they were listed, and updates the
   * tenant's count of schedules.
   */
  private static void remove(ParticipantContext context, UUID tenant, List<EntryKey> found) {
    var schedules =
        found.stream().filter(key -> PendingTimer.scheduleOf(context.entry(key)) != null).toList();
    schedules.forEach(context::remove);
    ScheduleTotals.read(context, tenant).plus(-schedules.size(), 0).store(context, tenant);
  }

  /** Updates the tenants' blocked flags, and collects their run counts in {@code runs}. */
  private static void updateTotals(
      ParticipantContext context,
      List<UUID> tenants,
      Set<UUID> blocked,
      Map<UUID, ScheduledRuns> runs) {
    runs.clear();
    for (var tenant : tenants) {
      var entry = context.entry(ScheduleTotals.key(tenant));
      if (entry != null && !context.isMoving(tenant)) {
        var totals = ScheduleTotals.read(context, tenant);
        if (blocked != null) {
          totals.withBlocked(blocked.contains(tenant)).store(context, tenant);
        }
        runs.put(tenant, new ScheduledRuns(entry.createdAtMicros(), totals.runs()));
      }
    }
  }
}
