package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import java.sql.SQLException;
import java.util.UUID;

/** The steps of a tenant's move that run on the writer. */
public final class MoveTasks {
  private MoveTasks() {}

  /**
   * Refuses a tenant's work from here on, and commits all that the writer knows of the tenant.
   *
   * @param gone whether the tenant is gone for good
   */
  public static Void shut(Writer writer, UUID tenant, boolean gone) throws SQLException {
    writer.moving.shut(tenant, gone);
    writer.history.flush();
    writer.delivery.leases.writeAll();
    writer.flush(writer.clock.nanoTime());
    for (var pop : writer.delivery.pops.allParked()) {
      if (pop.tenant.equals(tenant)) {
        writer.delivery.pops.leave(pop);
        pop.refuse(EngineUnavailableException.moving(gone));
      }
    }
    return null;
  }

  /** Deletes one of a tenant's queues; false when none is left. */
  public static boolean deleteQueue(Writer writer, UUID tenant) throws SQLException {
    var queue = writer.directory.poppedOf(tenant).stream().findAny().orElse(null);
    if (queue != null && queue.awaited) {
      writer.directory.forget(queue);
      return true;
    }
    return queue != null && QueueTasks.delete(writer, tenant, queue.key.name());
  }
}
