package dev.queencell.state.control;

import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;

/**
 * Creates tenants and sets their status. A tenant is an organisation that owns clusters (sets of
 * queues) and users.
 */
public final class Tenants {
  /** A tenant as it is stored in the database. */
  public record Tenant(UUID tenantId, String slug, String name, String status) {
    public AuditSubject target() {
      return AuditSubject.inTenant(tenantId, slug);
    }
  }

  /** A cluster's identifiers: its id, its slug, and its namespace at the broker. */
  public record ClusterRef(UUID id, String slug, UUID brokerTenantUuid) {}

  /** The result of setting a tenant's status: the tenant, and the clusters that are affected. */
  public record StatusSet(UUID tenantId, List<ClusterRef> clusters) {}

  public static final List<String> STATUSES = List.of("active", "grace", "suspended", "deleting");

  private Tenants() {}

  /** Finds or creates a tenant; an existing tenant keeps its name. */
  public static Made<Tenant> create(Mutation tx, String slug, String name) throws SQLException {
    var made = ensure(tx, slug, name);
    if (made.created()) {
      tx.audit(made.value().target(), "tenant_created", Json.object());
    }
    return made;
  }

  public static Tenant bySlug(Tx tx, String slug) throws SQLException {
    return tx.one("tenants/by_slug", Tenant.class, slug)
        .orElseThrow(() -> Refusal.tenantUnknown(slug));
  }

  /** Sets the status, which takes effect at a proxy as soon as that reads the change feed. */
  public static StatusSet setStatus(Mutation tx, String slug, String status) throws SQLException {
    var tenant = lock(tx, slug);
    var id = tenant.tenantId();
    var clusters = tx.list("clusters/of_tenant", ClusterRef.class, id);
    if (!tenant.status().equals(status)) {
      Rehearsal.requireTenantInReach(tx, id);
      // What was deleted can't be served again.
      if (tx.holds("tenants/purge_begun", id)) {
        throw Refusal.deleting("the messages of tenant %s are being deleted".formatted(slug));
      }
      tx.change("tenants/set_status", status, id);
      var meta = Json.object().put("from", tenant.status()).put("to", status);
      tx.audit(tenant.target(), "tenant_status_set", meta);
      clusters.forEach(cluster -> tx.clusterChanged(cluster.id(), cluster.slug()));
    }
    return new StatusSet(id, clusters);
  }

  /**
   * Sets the status with the reason that the tenant is shown; null removes the reason. Any status
   * but {@code deleting} cancels a closing, so that no admin can lift the operator's suspension.
   */
  public static StatusSet setStatus(Mutation tx, String slug, String status, String reason)
      throws SQLException {
    var before = lock(tx, slug);
    var set = setStatus(tx, slug, status);
    if (!status.equals("deleting")) {
      Closings.cancel(tx, before, "the operator");
    }
    boolean reasonChanged = tx.change("tenants/set_status_reason", reason, set.tenantId()) > 0;
    new StatusChange(before.target(), before.status(), status, reason, reasonChanged).announce(tx);
    return set;
  }

  /** Finds or creates the tenant, and locks its row until the transaction ends. */
  static Made<Tenant> ensure(Mutation tx, String slug, String name) throws SQLException {
    var made = tx.one("tenants/insert", Tenant.class, slug, name == null ? slug : name);
    if (made.isPresent()) {
      return new Made<>(made.get(), true);
    }
    var known = lock(tx, slug);
    if (known.status().equals("deleting")) {
      throw Refusal.deleting("tenant %s is being deleted".formatted(slug));
    }
    return new Made<>(known, false);
  }

  public static Tenant lock(Tx tx, String slug) throws SQLException {
    return tx.one("tenants/lock", Tenant.class, slug)
        .orElseThrow(() -> Refusal.tenantUnknown(slug));
  }
}
