package dev.queencell.broker.writer.queue;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** A map of queues by tenant and name, which keeps each tenant's queues in insertion order. */
public final class TenantQueues {
  private final Map<UUID, Map<String, Queue>> byTenant = new HashMap<>();

  Queue find(UUID tenant, String name) {
    return byTenant.getOrDefault(tenant, Collections.emptyMap()).get(name);
  }

  public void add(Queue queue) {
    var own = byTenant.computeIfAbsent(queue.tenant(), tenant -> new LinkedHashMap<>());
    own.put(queue.key.name(), queue);
  }

  public void remove(Queue queue) {
    var own = byTenant.get(queue.tenant());
    if (own != null && own.remove(queue.key.name(), queue) && own.isEmpty()) {
      byTenant.remove(queue.tenant());
    }
  }

  public Collection<Queue> of(UUID tenant) {
    return byTenant.getOrDefault(tenant, Map.of()).values();
  }

  List<Queue> all() {
    return byTenant.values().stream().flatMap(own -> own.values().stream()).toList();
  }
}
