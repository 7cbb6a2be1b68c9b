package dev.queencell.state.features.backup;

import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.Cells;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Clusters.Cluster;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.Tenants;
import dev.queencell.state.control.Tenants.Tenant;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * Creates the empty cluster (a tenant's set of queues) that a restore fills from a backup, and its
 * tenant too if that was deleted. Tenants are matched by id, because a stranger may have taken a
 * deleted tenant's slug, and must not get its messages.
 */
public final class Restores {
  /** A cluster as a backup has it. */
  public record Original(
      String slug, String plan, String cell, ObjectNode overrides, FormerTenant tenant) {}

  /**
   * A tenant as a backup has it.
   *
   * @param termsAcceptedAtSeconds since the epoch; null, like the address, if it accepted no terms
   */
  public record FormerTenant(
      UUID id, String slug, String name, Long termsAcceptedAtSeconds, String termsAcceptedBy) {}

  /**
   * A request for a cluster to restore into.
   *
   * @param receiver the slug of the tenant that gets it; null for the original's tenant
   * @param backup the backup's folder
   */
  public record Wanted(
      String slug, String receiver, Original original, String backup, Instant backupAt) {}

  /**
   * The cluster to restore into.
   *
   * @param model the present cluster of the original's name in the same tenant, or null
   * @param tenantReturned whether the tenant was deleted since the backup, and is restored
   */
  public record Prepared(Cluster cluster, Cluster model, boolean tenantReturned) {}

  private Restores() {}

  /** Finds or creates the cluster, and blocks and mutes it. The caller knows that it is empty. */
  public static Prepared prepare(Mutation tx, Wanted wanted) throws SQLException {
    var original = wanted.original();
    var namesake = tx.one("clusters/by_slug", Cluster.class, original.slug());
    var tenant = receiver(tx, wanted, namesake);
    var model =
        namesake.filter(
            one -> one.tenantId().equals(tenant.tenantId()) && !one.slug().equals(wanted.slug()));
    var plan = model.map(Cluster::planCode).orElse(original.plan());
    var cell = model.map(Cluster::cell).orElse(original.cell());
    var creation =
        new Clusters.Creation(
            tenant.slug(),
            null,
            wanted.slug(),
            tx.one("plans/by_code", UUID.class, plan).isPresent() ? plan : null,
            tx.one("cells/by_reference", Cells.Cell.class, cell).isPresent() ? cell : null);
    var cluster = Clusters.create(tx, creation).value();
    Clusters.setOverrides(
        tx, cluster.id(), model.map(Cluster::overrides).orElse(original.overrides()));
    mark(tx, cluster, wanted);
    boolean hasReturned =
        tenant.tenantId().equals(original.tenant().id())
            && tx.holds(
                "backups/has_returned", wanted.backupAt().getEpochSecond(), tenant.tenantId());
    return new Prepared(Clusters.get(tx, cluster.id()), model.orElse(null), hasReturned);
  }

  private static Tenant receiver(Mutation tx, Wanted wanted, Optional<Cluster> namesake)
      throws SQLException {
    var former = wanted.original().tenant();
    var own = tx.one("backups/lock_tenant", Tenant.class, former.id());
    if (wanted.receiver() != null) {
      return own.isPresent() || exists(tx, wanted.receiver())
          ? Tenants.lock(tx, wanted.receiver())
          : bringBack(tx, former, wanted.receiver());
    }
    if (own.isEmpty() && exists(tx, former.slug())) {
      throw taken(former.slug());
    }
    if (namesake.filter(one -> !one.tenantId().equals(former.id())).isPresent()) {
      throw taken(wanted.original().slug());
    }
    return own.isPresent() ? own.get() : bringBack(tx, former, former.slug());
  }

  private static boolean exists(Tx tx, String tenantSlug) throws SQLException {
    return tx.one("tenants/by_slug", Tenant.class, tenantSlug).isPresent();
  }

  private static RuntimeException taken(String slug) {
    return Refusal.conflict(
        ("the name '%s' now belongs to another tenant than in the backup; name the tenant that"
                + " gets the messages with --tenant")
            .formatted(slug));
  }

  private static Tenant bringBack(Mutation tx, FormerTenant former, String slug)
      throws SQLException {
    var tenant =
        tx.one(
                "backups/insert_tenant",
                Tenant.class,
                former.id(),
                slug,
                former.name(),
                former.termsAcceptedAtSeconds(),
                former.termsAcceptedBy())
            .orElseThrow();
    tx.audit(tenant.target(), "tenant_restored", Json.object());
    return tenant;
  }

  private static void mark(Mutation tx, Cluster cluster, Wanted wanted) throws SQLException {
    var origin =
        Json.object()
            .put("cluster", wanted.original().slug())
            .put("backup_at", wanted.backupAt().toString());
    var restored = origin.deepCopy().put("backup", wanted.backup());
    if (!restored.equals(cluster.restored())) {
      var reason = "restored from the backup of " + wanted.backupAt();
      tx.change("backups/mark_copy", reason, restored.toString(), cluster.id());
      // The tenant reads the audit trail, so that has no path of the operator's machine.
      tx.audit(AuditSubject.of(cluster), "cluster_restored", origin);
      tx.clusterChanged(cluster);
    }
  }
}
