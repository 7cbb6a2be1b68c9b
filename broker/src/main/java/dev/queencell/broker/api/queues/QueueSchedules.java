package dev.queencell.broker.api.queues;

import dev.queencell.api.plan.ScheduledRuns;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** What queues and their inventory need of recurring timers (schedules). Thread-safe. */
public interface QueueSchedules {
  /** Cancels the schedules of a queue, and leaves its other timers. */
  void cancelAll(UUID tenant, String queue);

  /**
   * Stores which tenants are blocked, and returns the runs of the tenants that have had schedules.
   *
   * @param blocked those of the tenants that may not push; null leaves all as they are
   */
  Map<UUID, ScheduledRuns> reconcile(List<UUID> tenants, Set<UUID> blocked);
}
