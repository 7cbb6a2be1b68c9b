package dev.queencell.broker.writer;

import dev.queencell.broker.engine.Limits;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Queues that are only popped from: nothing was pushed to them or configured yet. They hold the
 * groups of consumers that have come first, so that these miss nothing; for everybody else there is
 * no such queue. A tenant has a bounded number of them: the oldest one at which nobody waits makes
 * room. Used by the writer's thread.
 */
public final class AwaitedQueues {
  private final Map<UUID, Map<String, Queue>> byTenant = new HashMap<>();

  /** One of them, or null. */
  Queue find(Queue.Key key) {
    return byTenant.getOrDefault(key.tenant(), Map.of()).get(key.name());
  }

  public void add(Queue queue) {
    byTenant
        .computeIfAbsent(queue.key.tenant(), tenant -> new LinkedHashMap<>())
        .put(queue.key.name(), queue);
  }

  void remove(Queue queue) {
    byTenant.computeIfPresent(
        queue.key.tenant(),
        (tenant, own) -> {
          own.remove(queue.key.name());
          return own.isEmpty() ? null : own;
        });
  }

  /**
   * The one that makes room for another of its tenant's; null when there is room, or nobody can.
   */
  Queue toForget(UUID tenant) {
    var own = of(tenant);
    if (own.size() < Limits.AWAITED_QUEUES_MAX) {
      return null;
    }
    return own.stream()
        .filter(queue -> queue.groups.values().stream().noneMatch(Group::hasWaiting))
        .findFirst()
        .orElse(null);
  }

  Collection<Queue> of(UUID tenant) {
    return byTenant.getOrDefault(tenant, Map.of()).values();
  }

  List<Queue> all() {
    var all = new ArrayList<Queue>();
    byTenant.values().forEach(own -> all.addAll(own.values()));
    return all;
  }
}
