package dev.queencell.broker.writer.residency;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.writer.commit.Committer;
import dev.queencell.broker.writer.delivery.Leases;
import dev.queencell.broker.writer.pop.ParkedPops;
import dev.queencell.broker.writer.push.AppendWatch;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueIndex;
import dev.queencell.broker.writer.queue.QueueMinutes;
import dev.queencell.broker.writer.tenant.Tenants;
import dev.queencell.platform.sql.Statements;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Removes a queue or a tenant from the writer's memory, because it is deleted or moves to another
 * broker. A removal also commits all earlier decisions. Used by the writer thread.
 */
public record Removals(
    OpenCommit commit,
    Committer committer,
    QueueDirectory directory,
    QueueIndex queues,
    Tenants tenants,
    Residency residency,
    TenantUnloader unloader,
    Leases leases,
    ParkedPops parked,
    QueueMinutes history,
    AppendWatch appendWatch) {
  private static final Statements SQL = Statements.beside(Removals.class);

  /** Deletes a queue, also from every cache, schedule and index; false if it is missing. */
  public boolean deleteQueue(UUID tenant, String name) throws SQLException {
    var queue = directory.find(tenant, name);
    if (queue == null) {
      return false;
    }
    committer.flush(); // Commits what was decided before; the deletion is a commit of its own.
    queue.groups.values().forEach(parked::endEmpty);
    unloader.forget(Set.of(queue));
    commit.drop(queue);
    appendWatch.wakeFetchesOf(queue);
    directory.remove(queue);
    committer.flush();
    return true;
  }

  /**
   * Refuses a moving tenant's commands from now on, and commits all its state in memory, so that
   * its rows can be copied. With {@code gone} the move is over, and the refusal says so.
   */
  public void shut(UUID tenant, boolean gone) throws SQLException {
    tenants.shut(tenant, gone);
    appendWatch.wakeFetchesIf(partition -> partition.tenant().equals(tenant));
    history.writeAllCounts();
    leases.writeRelaxed();
    committer.flush();
    commit.writeCursorRows(tenant);
    committer.flush();
    for (var pop : parked.all(directory.groups())) {
      if (pop.tenant.equals(tenant)) {
        parked.leave(pop);
        pop.refuse(EngineUnavailableException.moving(gone));
      }
    }
  }

  /**
   * Unloads a tenant whose commands are refused, and drops its summary, so that it is next loaded
   * from whatever its rows are then. False while an operation of the tenant is under way.
   */
  public boolean unload(UUID tenant) throws SQLException {
    leases.writeRelaxed();
    committer.flush();
    if (residency.isInTransit(tenant) || unloader.isAtWork(tenant)) {
      return false;
    }
    unloader.unload(List.of(tenant));
    residency.leave(tenant, TenantSummary.UNKNOWN);
    commit.rows().summariesGone.add(tenant);
    committer.flush();
    return true;
  }

  /** Like {@link #unload}, but first cancels long tasks, since the rows are to be deleted. */
  public boolean discard(UUID tenant) throws SQLException {
    directory.queuesOf(tenant).forEach(queue -> queue.activity.cancelWalks());
    directory.groupsOf(tenant, null).forEach(Group::cancelDeletion);
    return unload(tenant);
  }

  /** Deletes the rows of an unloaded tenant's queues; false while it is loading or unloading. */
  public boolean deleteStoredQueues(UUID tenant) throws SQLException {
    if (residency.isInTransit(tenant)) {
      return false;
    }
    commit.change(SQL, "delete_unloaded_queues", tenant);
    commit.rows().summariesGone.add(tenant);
    committer.flush();
    residency.leave(tenant, /* summary= */ null);
    queues.hasOrphanedRows.set(true);
    return true;
  }
}
