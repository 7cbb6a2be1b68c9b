package dev.queencell.state.control;

import dev.queencell.http.sql.Tx;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * One change under way: its transaction, in which it writes its audit rows, and what the edge must
 * forget because of it, which {@link Ledger} writes last, just before the commit.
 */
public final class Mutation {
  private final Tx tx;
  private final UUID operator;
  private final List<Object[]> changes = new ArrayList<>();

  /**
   * @param operator who calls the control plane with a session, or null
   */
  Mutation(Tx tx, UUID operator) {
    this.operator = operator;
    this.tx = tx;
  }

  public Tx tx() {
    return tx;
  }

  /** Notes what the control plane did; {@code meta} never holds a secret. */
  public void audit(UUID tenantId, UUID clusterId, String action, String target, ObjectNode meta)
      throws SQLException {
    if (operator == null) {
      note("control_plane", null, tenantId, clusterId, action, target, meta);
    } else {
      auditUser(operator, tenantId, clusterId, action, target, meta);
    }
  }

  /** The same of a cluster. */
  void audit(Clusters.Cluster cluster, String action, ObjectNode meta) throws SQLException {
    audit(cluster.tenantId(), cluster.id(), action, cluster.slug(), meta);
  }

  /** Notes what happened without anybody's call. */
  public void auditSystem(
      UUID tenantId, UUID clusterId, String action, String target, ObjectNode meta)
      throws SQLException {
    note("system", null, tenantId, clusterId, action, target, meta);
  }

  /** Notes what a person did. */
  public void auditUser(
      UUID userId, UUID tenantId, UUID clusterId, String action, String target, ObjectNode meta)
      throws SQLException {
    note("user", userId.toString(), tenantId, clusterId, action, target, meta);
  }

  /**
   * Notes what was done to a cluster, and once more under the person who did it at the console.
   *
   * @param by null where it was not done at the console
   */
  void audit(UUID by, UUID tenantId, UUID clusterId, String action, String target, ObjectNode meta)
      throws SQLException {
    audit(tenantId, clusterId, action, target, meta);
    if (by != null) {
      auditUser(by, tenantId, clusterId, "console_" + action, target, meta);
    }
  }

  /** The edge must ask again for this cluster, also if it remembers that there is none. */
  public void clusterChanged(UUID id, String slug) {
    forget("cluster", id, slug, null, null);
  }

  void clusterChanged(Clusters.Cluster cluster) {
    clusterChanged(cluster.id(), cluster.slug());
  }

  /** The edge must ask again for this key, also if it remembers that there is none. */
  public void keyChanged(UUID clusterId, String keyHash) {
    forget("key", clusterId, null, keyHash, null);
  }

  /** The edge must drop this session. */
  public void sessionEnded(String jti) {
    forget("session", null, null, null, jti);
  }

  /** The edge must ask again for its live settings. */
  void settingsChanged() {
    forget("settings", null, null, null, null);
  }

  /** The edge must ask again for everything. */
  void everythingChanged() {
    forget("all", null, null, null, null);
  }

  /** Leaves word for whoever reads the outbox. */
  public void emit(String kind, ObjectNode payload) throws SQLException {
    tx.change("ledger/insert_outbox", kind, payload.toString());
  }

  /** Writes what the edge must forget; answers whether there is anything. */
  boolean conclude() throws SQLException {
    if (changes.isEmpty()) {
      return false;
    }
    tx.change("ledger/lock_feed");
    for (var change : changes) {
      tx.change("ledger/insert_change", change);
    }
    return true;
  }

  private void forget(String kind, UUID clusterId, String clusterSlug, String keyHash, String jti) {
    changes.add(new Object[] {kind, clusterId, clusterSlug, keyHash, jti});
  }

  private void note(
      String actor,
      String actorId,
      UUID tenantId,
      UUID clusterId,
      String action,
      String target,
      ObjectNode meta)
      throws SQLException {
    tx.change(
        "ledger/insert_operation",
        tenantId,
        clusterId,
        actor,
        actorId,
        action,
        target,
        meta.toString());
  }
}
