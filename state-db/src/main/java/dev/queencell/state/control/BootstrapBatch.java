package dev.queencell.state.control;

import dev.queencell.platform.Json;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * Sets up many tenants at once, as {@link Provisioning#bootstrap} does for one: each gets an API
 * key and one cluster (set of queues) with the tenant's slug (short name), but no user. New tenants
 * are inserted by shared statements; existing ones are bootstrapped one by one.
 *
 * @param plan the plan of new clusters; null for the free plan
 * @param cell the slug or id of the installation that hosts them
 */
public record BootstrapBatch(List<String> slugs, String plan, String cell, String keyName) {
  public static final int TENANTS_MAX = 100;

  /**
   * A tenant that the batch has created or found.
   *
   * @param apiKey the new key, returned only this once; null when the cluster already had a key
   */
  public record Tenant(
      String tenantSlug,
      UUID tenantId,
      UUID clusterId,
      UUID brokerTenantUuid,
      UUID keyId,
      String apiKey) {
    @Override
    public String toString() {
      return "Tenant[" + tenantSlug + "]";
    }
  }

  /** A new cluster, and the id that its first key will have. */
  private record NewCluster(UUID id, String slug, UUID tenantId, UUID brokerTenantUuid, UUID keyId)
      implements ClusterRow {}

  /** Returns the tenants in request order. If one is refused, the whole batch is. */
  public List<Tenant> run(Mutation tx) throws SQLException {
    var made = makeNew(tx);
    var tenants = new ArrayList<Tenant>();
    for (var slug : slugs) {
      var tenant = made.remove(slug);
      tenants.add(tenant == null ? bootstrapOne(tx, slug) : tenant);
    }
    return tenants;
  }

  private Map<String, Tenant> makeNew(Mutation tx) throws SQLException {
    var place = Cells.toCall(tx, cell);
    var planId = Clusters.planId(tx, plan);
    var clusters =
        tx.list("tenants/insert_with_clusters", NewCluster.class, slugs, place.cellId(), planId);
    var made = new HashMap<String, Tenant>();
    var hashes = new ArrayList<String>();
    for (var one : clusters) {
      var key = KeyText.mint(place.slug());
      hashes.add(key.hash());
      tx.clusterCreated(one);
      tx.keyCreated(one.id(), key.hash());
      made.put(
          one.slug(),
          new Tenant(
              one.slug(),
              one.tenantId(),
              one.id(),
              one.brokerTenantUuid(),
              one.keyId(),
              key.text()));
    }
    tx.change(
        "keys/insert_each",
        keyName,
        Keys.SCOPES,
        clusters.stream().map(NewCluster::keyId).toList(),
        clusters.stream().map(NewCluster::id).toList(),
        hashes);
    ObjectNode meta =
        Json.snakeCase().valueToTree(new Provisioning.Created(true, true, false, true));
    tx.auditEach(clusters, "tenant_bootstrapped", meta.put("password_set", false));
    return made;
  }

  private Tenant bootstrapOne(Mutation tx, String slug) throws SQLException {
    var wanted = new Clusters.Creation(slug, null, slug, plan, cell);
    var done = Provisioning.bootstrap(tx, wanted, null, null, keyName);
    var cluster = done.cluster();
    return new Tenant(
        slug,
        cluster.tenantId(),
        cluster.id(),
        cluster.brokerTenantUuid(),
        done.key().id(),
        done.key().text());
  }
}
