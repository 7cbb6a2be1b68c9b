package dev.queencell.state.control;

import dev.queencell.http.Json;
import dev.queencell.http.sql.Tx;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * One change under way: its transaction, in which it writes its audit rows, and what the edge must
 * forget because of it, which {@link Ledger} writes last, just before the commit.
 */
public final class Mutation extends Tx {
  private final UUID operator;
  private final UUID consoleUser;
  private final List<Object[]> changes = new ArrayList<>();
  private boolean changesKnown;

  /**
   * @param operator who calls the control plane with a session, or null
   * @param consoleUser who acts at a cluster's console, or null
   */
  Mutation(Tx tx, UUID operator, UUID consoleUser) {
    super(tx);
    this.operator = operator;
    this.consoleUser = consoleUser;
  }

  /**
   * Notes what the caller did; {@code meta} never holds a secret. A change at the console is noted
   * once more, under its person.
   */
  public void audit(Target target, String action, ObjectNode meta) throws SQLException {
    note(actor(), operator, target, action, meta);
    if (consoleUser != null) {
      auditUser(consoleUser, target, "console_" + action, meta);
    }
  }

  /** Notes in one statement that the control plane's caller did the same to each cluster. */
  void auditEach(List<? extends ClusterRow> clusters, String action, ObjectNode meta)
      throws SQLException {
    change(
        "ledger/insert_operations_of_clusters",
        actor(),
        Objects.toString(operator, null),
        action,
        meta.toString(),
        clusters.stream().map(ClusterRow::tenantId).toList(),
        clusters.stream().map(ClusterRow::id).toList(),
        clusters.stream().map(ClusterRow::slug).toList());
  }

  /** Notes what happened without anybody's call. */
  public void auditSystem(Target target, String action, ObjectNode meta) throws SQLException {
    note("system", null, target, action, meta);
  }

  /** Notes what a person did. */
  public void auditUser(UUID userId, Target target, String action, ObjectNode meta)
      throws SQLException {
    note("user", userId, target, action, meta);
  }

  /** Notes what a program did with a key. */
  public void auditKey(UUID keyId, Target target, String action, ObjectNode meta)
      throws SQLException {
    note("api_key", keyId, target, action, meta);
  }

  /** The edge must ask again for this cluster, also if it remembers that there is none. */
  public void clusterChanged(UUID id, String slug) {
    forget("cluster", id, slug, null, null);
  }

  public void clusterChanged(ClusterRow cluster) {
    clusterChanged(cluster.id(), cluster.slug());
  }

  /** The edge must ask again for this key, also if it remembers that there is none. */
  public void keyChanged(UUID clusterId, String keyHash) {
    forget("key", clusterId, null, keyHash, null);
  }

  /** There is a new cluster. A proxy asks for one that it lacks, so that nobody waits for this. */
  void clusterCreated(ClusterRow cluster) {
    changes.add(new Object[] {"cluster", cluster.id(), cluster.slug(), null, null});
  }

  /** There is a new key; see {@link #clusterCreated}. */
  void keyCreated(UUID clusterId, String keyHash) {
    changes.add(new Object[] {"key", clusterId, null, keyHash, null});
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
  public void everythingChanged() {
    forget("all", null, null, null, null);
  }

  /** Writes what the edge must forget; answers the last change's number, or 0 for none. */
  long conclude() throws SQLException {
    if (changes.isEmpty()) {
      return 0;
    }
    change("ledger/lock_feed");
    return number("ledger/insert_changes", Json.mapper().writeValueAsString(changes));
  }

  /** Whether something changed that a proxy may have in memory. */
  boolean changesKnown() {
    return changesKnown;
  }

  private String actor() {
    return operator == null ? "control_plane" : "user";
  }

  private void forget(String kind, UUID clusterId, String clusterSlug, String keyHash, String jti) {
    changesKnown = true;
    changes.add(new Object[] {kind, clusterId, clusterSlug, keyHash, jti});
  }

  private void note(String actor, UUID actorId, Target target, String action, ObjectNode meta)
      throws SQLException {
    change(
        "ledger/insert_operation",
        target.tenantId(),
        target.clusterId(),
        actor,
        Objects.toString(actorId, null),
        action,
        target.name().toString(),
        meta.toString());
  }
}
