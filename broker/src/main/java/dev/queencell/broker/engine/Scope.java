package dev.queencell.broker.engine;

import java.util.UUID;
import java.util.stream.Stream;

/**
 * The queues that a query asks about. A null name matches every queue; a null tenant means the
 * whole cell.
 */
public record Scope(UUID tenant, String queue, String namespace, String task) {
  public static Scope of(UUID tenant) {
    return new Scope(tenant, null, null, null);
  }

  /**
   * Whether a name holds U+0000. No queue has such a name, and PostgreSQL refuses to compare it.
   */
  public boolean hasImpossibleName() {
    return Stream.of(queue, namespace, task).anyMatch(name -> name != null && name.contains("\0"));
  }

  public boolean holds(UUID itsTenant, String itsName, String itsNamespace, String itsTask) {
    return (tenant == null || tenant.equals(itsTenant))
        && (queue == null || queue.equals(itsName))
        && (namespace == null || namespace.equals(itsNamespace))
        && (task == null || task.equals(itsTask));
  }
}
