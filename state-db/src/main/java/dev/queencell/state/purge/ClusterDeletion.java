package dev.queencell.state.purge;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.ClusterRow;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.Rehearsal;
import java.sql.SQLException;
import java.util.UUID;

/**
 * Deletes one cluster (set of queues) of a tenant that stays. One call makes the proxies refuse the
 * cluster's requests, and begins its purge at the broker; {@link Purger} then removes its rows.
 */
public final class ClusterDeletion {
  /**
   * The state of a cluster's deletion.
   *
   * @param done whether the cluster is gone, or never existed
   * @param lastError why the purge is being retried; else null
   */
  public record Progress(boolean done, String lastError) {}

  private ClusterDeletion() {}

  /**
   * Begins the deletion, unless it was begun.
   *
   * @throws HttpProblem 409 {@code system_tenant}, {@code conflict} during a move, or {@code
   *     deleting} while the whole tenant is being deleted
   */
  public static Progress begin(Mutation tx, UUID id) throws SQLException {
    if (tx.one("clusters/lock_by_id", UUID.class, id).isEmpty()) {
      return new Progress(true, null);
    }
    var cluster = Clusters.get(tx, id);
    requireDeletable(tx, cluster);
    Clusters.setStatus(tx, id, "deleting");
    if (tx.change("purges/begin_cluster", id) > 0) {
      tx.audit(AuditSubject.of(cluster), "cluster_purge_begun", Json.object());
    }
    return new Progress(false, tx.one("purges/of_cluster", String.class, id).orElse(null));
  }

  private static void requireDeletable(Mutation tx, Clusters.Cluster cluster) throws SQLException {
    if (cluster.brokerTenantUuid().equals(Clusters.DEFAULT_NAMESPACE)) {
      throw new HttpProblem(
          409,
          "cluster %s is the broker's default namespace, which can't be deleted"
              .formatted(cluster.slug()),
          "system_tenant");
    }
    if (cluster.tenantStatus().equals("deleting")) {
      throw Refusal.deleting(
          "tenant %s is being deleted, with all its clusters".formatted(cluster.tenantSlug()));
    }
    Rehearsal.requireInReach(tx, cluster.cell());
    if (tx.holds("moves/is_unfinished", cluster.id())) {
      throw Refusal.conflict("cluster %s is moving; wait for that".formatted(cluster.slug()));
    }
  }

  /** Removes the rows of a cluster whose purge has ended; usage and audit rows stay. */
  static void finish(Mutation tx, ClusterRow cluster) throws SQLException {
    var id = cluster.id();
    for (var hash : tx.list("purges/live_keys_of_cluster", String.class, id)) {
      tx.keyChanged(id, hash);
    }
    tx.clusterChanged(cluster);
    var contacts = tx.list("contacts/of_tenant", String.class, cluster.tenantId(), null);
    tx.change("billing/remember_cluster", contacts, id);
    tx.change("purges/delete_cluster", id);
    tx.auditSystem(AuditSubject.of(cluster), "cluster_deleted", Json.object());
  }
}
