package dev.queencell.broker.engine;

import java.util.UUID;

/**
 * A filter that selects queues by tenant, name, and the labels namespace and task. A null component
 * matches every queue, so a null tenant means all tenants.
 */
public record Scope(UUID tenant, String queue, String namespace, String task) {
  public static Scope of(UUID tenant) {
    return new Scope(tenant, null, null, null);
  }

  public boolean holds(UUID itsTenant, String itsName, String itsNamespace, String itsTask) {
    return (tenant == null || tenant.equals(itsTenant))
        && (queue == null || queue.equals(itsName))
        && (namespace == null || namespace.equals(itsNamespace))
        && (task == null || task.equals(itsTask));
  }
}
