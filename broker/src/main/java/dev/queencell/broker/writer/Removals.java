package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.store.TenantSummary;
import dev.queencell.broker.writer.state.Group;
import dev.queencell.broker.writer.state.IdlePartitions;
import dev.queencell.platform.sql.Statements;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Removes a queue or a tenant from the writer's memory, because it is deleted or moves to another
 * broker. A removal also commits all earlier decisions. Used by the writer thread.
 */
public record Removals(WriterParts parts) {
  private static final Statements SQL = Statements.beside(Removals.class);

  /** Deletes a queue, also from every cache, schedule and index; false if it is missing. */
  public boolean deleteQueue(UUID tenant, String name) throws SQLException {
    var queue = parts.directory.find(tenant, name);
    if (queue == null) {
      return false;
    }
    // What was decided before is committed first; the deletion is a commit of its own.
    parts.committer.flush();
    queue.groups.values().forEach(parts.parked::endEmpty);
    parts.unloader.forget(Set.of(queue));
    parts.commit.drop(queue);
    parts.appendWatch.drop(queue);
    parts.directory.remove(queue);
    parts.committer.flush();
    return true;
  }

  /** Refuses a moving tenant's commands from now on, and commits all its state in memory. */
  public void shut(UUID tenant, boolean gone) throws SQLException {
    parts.tenants.shut(tenant, gone);
    parts.appendWatch.wakeIf(partition -> partition.tenant().equals(tenant));
    parts.history.flush();
    parts.leases.writeAll();
    parts.committer.flush();
    parts.commit.checkpointCursors(tenant);
    parts.committer.flush();
    for (var pop : parts.parkedPops()) {
      if (pop.tenant.equals(tenant)) {
        parts.parked.leave(pop);
        pop.refuse(EngineUnavailableException.moving(gone));
      }
    }
  }

  /**
   * Unloads a tenant whose commands are refused, and drops its summary, so that it is next loaded
   * from whatever its rows are then. False while an operation of the tenant is under way.
   */
  public boolean unload(UUID tenant) throws SQLException {
    parts.leases.writeAll();
    parts.committer.flush();
    if (parts.residency.isInTransit(tenant) || parts.unloader.isAtWork(tenant)) {
      return false;
    }
    parts.unloader.unload(List.of(tenant));
    parts.residency.leave(tenant, TenantSummary.UNKNOWN);
    parts.commit.rows().summariesGone.add(tenant);
    parts.committer.flush();
    return true;
  }

  /** The same before a tenant's rows are deleted; cancels its backfills and requeues. */
  public boolean discard(UUID tenant) throws SQLException {
    parts
        .directory
        .queuesOf(tenant)
        .forEach(queue -> queue.idle.holders().forEach(IdlePartitions.Holder::cancel));
    parts.directory.groupsOf(tenant, null).forEach(Group::cancelDeletion);
    return unload(tenant);
  }

  /** Deletes the rows of an unloaded tenant's queues; false while it is loading or unloading. */
  public boolean deleteStoredQueues(UUID tenant) throws SQLException {
    if (parts.residency.isInTransit(tenant)) {
      return false;
    }
    parts.commit.change(SQL, "delete_unloaded_queues", tenant);
    parts.commit.rows().summariesGone.add(tenant);
    parts.committer.flush();
    parts.residency.leave(tenant, null);
    parts.queues.rowsLeft.set(true);
    return true;
  }
}
