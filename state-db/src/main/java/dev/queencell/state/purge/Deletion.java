package dev.queencell.state.purge;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.Accounts;
import dev.queencell.state.control.AdminRemoval;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.Rehearsal;
import dev.queencell.state.control.Tenants.Tenant;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * Deletes a tenant in three idempotent steps: the status {@code deleting} makes the proxies refuse
 * its requests, a purge deletes its data at the brokers (run by {@link Purger}), and a deletion
 * removes its rows here.
 */
public final class Deletion {
  /** The progress of deleting one cluster's data at its broker. */
  public record Progress(
      @JsonProperty(access = JsonProperty.Access.WRITE_ONLY) UUID id,
      String slug,
      UUID brokerTenantUuid,
      boolean started,
      boolean done,
      long queuesDeleted,
      long partitionsDeleted,
      String lastError) {}

  /** The progress of deleting a tenant's data at the brokers. An unknown tenant counts as done. */
  public record Purge(boolean existed, boolean done, List<Progress> clusters) {
    private static Purge of(boolean existed, List<Progress> clusters) {
      return new Purge(existed, clusters.stream().allMatch(Progress::done), clusters);
    }
  }

  private record Key(UUID clusterId, String keyHash) {}

  private Deletion() {}

  /**
   * Begins the purge of a tenant, unless it was begun, and returns its progress.
   *
   * @throws HttpProblem 409 {@code not_deleting} or {@code system_tenant}
   */
  public static Purge purge(Mutation tx, String slug) throws SQLException {
    var tenant = tx.one("tenants/lock", Tenant.class, slug).orElse(null);
    if (tenant == null) {
      return Purge.of(false, List.of());
    }
    var before = deletable(tx, tenant);
    if (before.stream().allMatch(Progress::started)) {
      return Purge.of(true, before);
    }
    tx.change("purges/begin", tenant.tenantId());
    tx.audit(tenant.target(), "tenant_purge_begun", meta(tx, tenant));
    return Purge.of(true, deletable(tx, tenant));
  }

  /** Returns the progress of a purge without starting one; throws as {@link #purge} does. */
  public static Purge progress(Tx tx, String slug) throws SQLException {
    var tenant = tx.one("tenants/by_slug", Tenant.class, slug);
    return Purge.of(
        tenant.isPresent(), tenant.isPresent() ? deletable(tx, tenant.get()) : List.of());
  }

  /**
   * Removes a tenant's rows; usage and audit rows stay.
   *
   * @param force also if the purge has not ended, or was never begun
   * @return the slugs of the deleted clusters; empty when there was no such tenant
   * @throws HttpProblem 409 {@code not_deleting}, {@code not_purged} or {@code system_tenant}
   */
  public static Optional<List<String>> delete(Mutation tx, String slug, boolean force)
      throws SQLException {
    var tenant = tx.one("tenants/lock", Tenant.class, slug).orElse(null);
    if (tenant == null) {
      return Optional.empty();
    }
    var clusters = deletable(tx, tenant);
    if (!force && !clusters.stream().allMatch(Progress::done)) {
      throw new HttpProblem(
          409,
          "tenant %s is not purged yet; its messages would stay at the broker".formatted(slug),
          "not_purged");
    }
    var meta = meta(tx, tenant).put("forced", force);
    deleteRows(tx, tenant.tenantId(), clusters);
    tx.audit(tenant.target(), "tenant_deleted", meta);
    return Optional.of(clusters.stream().map(Progress::slug).toList());
  }

  private static void deleteRows(Mutation tx, UUID tenantId, List<Progress> clusters)
      throws SQLException {
    for (var key : tx.list("purges/live_keys_of_tenant", Key.class, tenantId)) {
      tx.keyChanged(key.clusterId(), key.keyHash());
    }
    clusters.forEach(cluster -> tx.clusterChanged(cluster.id(), cluster.slug()));
    var contacts = tx.list("contacts/of_tenant", String.class, tenantId, null);
    tx.change("billing/remember_clusters", contacts, tenantId);
    tx.change("purges/delete_clusters", tenantId);
    tx.change("purges/hand_over_users", tenantId);
    for (var id : tx.list("accounts/operators_of_tenant", UUID.class, tenantId)) {
      AdminRemoval.ofOperator(tx, Accounts.lock(tx, id), false);
    }
    tx.change("purges/delete_users", tenantId);
    tx.change("purges/delete_tenant", tenantId);
  }

  /** The clusters of a tenant that may be deleted. */
  private static List<Progress> deletable(Tx tx, Tenant tenant) throws SQLException {
    if (!tenant.status().equals("deleting")) {
      throw new HttpProblem(
          409,
          "tenant %s is %s; set its status to deleting first"
              .formatted(tenant.slug(), tenant.status()),
          "not_deleting");
    }
    Rehearsal.requireTenantInReach(tx, tenant.tenantId());
    var clusters = tx.list("purges/progress_of_tenant", Progress.class, tenant.tenantId());
    if (clusters.stream()
        .anyMatch(cluster -> cluster.brokerTenantUuid().equals(Clusters.DEFAULT_NAMESPACE))) {
      throw new HttpProblem(
          409,
          "the tenant owns the broker's default namespace, which can't be deleted",
          "system_tenant");
    }
    return clusters;
  }

  /** The clusters' names for the audit trail, where they are found when their rows are gone. */
  private static ObjectNode meta(Tx tx, Tenant tenant) throws SQLException {
    var clusters = tx.list("clusters/of_tenant", ObjectNode.class, tenant.tenantId());
    return Json.object().putPOJO("clusters", clusters);
  }
}
