package dev.queencell.state.control;

import java.util.UUID;

/**
 * The object of an audited action, by short name or id, with the tenant and the cluster (a tenant's
 * set of queues) whose audit trails show the action.
 */
public record Target(UUID tenantId, UUID clusterId, Object name) {
  public static Target of(ClusterRow cluster) {
    return in(cluster, cluster.slug());
  }

  public static Target in(ClusterRow cluster, Object name) {
    return new Target(cluster.tenantId(), cluster.id(), name);
  }

  public static Target inTenant(UUID tenantId, Object name) {
    return new Target(tenantId, null, name);
  }

  /** A target that concerns a whole cell, which no tenant's trail shows. */
  public static Target inCell(String name) {
    return new Target(null, null, name);
  }
}
