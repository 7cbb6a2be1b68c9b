package dev.queencell.state.control;

import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.policy.EffectiveLimits;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * Creates, finds and updates clusters. A cluster is a tenant's set of queues: it has one slug
 * (short name), one plan, one cell (the installation that hosts it), and one namespace at that
 * cell's broker.
 */
public final class Clusters {
  /**
   * A cluster as the control plane's API returns it.
   *
   * @param cell the slug of the cell that hosts it
   * @param overrides its overrides of the plan's limits; empty when none are set
   * @param restored the {@code cluster}, {@code backup} and {@code backup_at} that it was filled
   *     from; null for any other cluster
   */
  public record Cluster(
      UUID id,
      String slug,
      UUID tenantId,
      String tenantSlug,
      UUID brokerTenantUuid,
      String planCode,
      String status,
      String tenantStatus,
      String cell,
      ObjectNode overrides,
      ObjectNode restored)
      implements ClusterRow {
    /** Throws while the cluster or its tenant is being deleted. */
    public void requireStaying() {
      if (status.equals("deleting") || tenantStatus.equals("deleting")) {
        throw Refusal.deleting("cluster %s is being deleted".formatted(slug));
      }
    }
  }

  /**
   * A request to create a cluster.
   *
   * @param tenantName used when the tenant is new; null takes the slug
   * @param plan used when the cluster is new; null takes the free one
   * @param cell slug or id; null means the cell with the most free capacity
   */
  public record Creation(
      String tenantSlug, String tenantName, String slug, String plan, String cell) {}

  /**
   * A cluster that was found or created, and whether this call created the cluster and its tenant.
   */
  public record Ensured(Cluster cluster, boolean created, boolean tenantCreated) {}

  public static final List<String> STATUSES =
      List.of("active", "push_blocked", "suspended", "deleting");

  /** The broker's namespace for requests that name no tenant. */
  public static final UUID DEFAULT_NAMESPACE = new UUID(0, 1);

  static final String PLAN_DEFAULT = "free";

  private Clusters() {}

  /** Finds a cluster, or creates it, together with its tenant if that is new. */
  public static Made<Cluster> create(Mutation tx, Creation wanted) throws SQLException {
    var made = ensure(tx, wanted);
    if (made.created()) {
      tx.audit(AuditSubject.of(made.cluster()), "cluster_created", Json.object());
    }
    return new Made<>(made.cluster(), made.created());
  }

  public static Cluster bySlug(Tx tx, String slug) throws SQLException {
    return tx.one("clusters/by_slug", Cluster.class, slug)
        .orElseThrow(() -> Refusal.clusterUnknown(slug));
  }

  /** The cluster of a slug or an id. */
  public static Cluster find(Tx tx, String reference) throws SQLException {
    return Ids.isUuid(reference) ? get(tx, UUID.fromString(reference)) : bySlug(tx, reference);
  }

  public static Cluster setStatus(Mutation tx, UUID id, String status) throws SQLException {
    var cluster = lock(tx, id);
    if (cluster.status().equals(status)) {
      return cluster;
    }
    if (cluster.status().equals("deleting")
        && !tx.list("purges/of_cluster", ObjectNode.class, id).isEmpty()) {
      throw Refusal.deleting(
          "the messages of cluster %s are being deleted".formatted(cluster.slug()));
    }
    tx.change("clusters/set_status", status, id);
    var meta = Json.object().put("from", cluster.status()).put("to", status);
    return changed(tx, cluster, "cluster_status_set", meta);
  }

  /** Sets the status with the reason that the tenant is shown; null removes the reason. */
  public static Cluster setStatus(Mutation tx, UUID id, String status, String reason)
      throws SQLException {
    var before = lock(tx, id);
    var cluster = setStatus(tx, id, status);
    boolean reasonChanged = tx.change("clusters/set_status_reason", reason, id) > 0;
    new StatusChange(AuditSubject.of(before), before.status(), status, reason, reasonChanged)
        .announce(tx);
    return cluster;
  }

  public static Cluster setPlan(Mutation tx, UUID id, String planCode) throws SQLException {
    var cluster = lock(tx, id);
    if (planCode.equals(cluster.planCode())) {
      return cluster;
    }
    tx.change("clusters/set_plan", planId(tx, planCode), id);
    tx.change("storage/drop_raised_quota", id);
    var meta = Json.object().put("from", cluster.planCode()).put("to", planCode);
    return changed(tx, cluster, "plan_assigned", meta);
  }

  /** Replaces the overrides, which the caller has checked, as a whole; empty clears them. */
  public static Cluster setOverrides(Mutation tx, UUID id, ObjectNode overrides)
      throws SQLException {
    var cluster = lock(tx, id);
    var plan = tx.one("edge/cluster_by_id", ObjectNode.class, id).orElseThrow().get("plan");
    EffectiveLimits.keepBursts(
        cluster.overrides(), overrides, EffectiveLimits.ofRow(plan, overrides));
    if (overrides.equals(cluster.overrides())) {
      return cluster;
    }
    var wanted = overrides.isEmpty() ? null : overrides;
    tx.change("clusters/set_overrides", Objects.toString(wanted, null), id);
    var meta = Json.object().set("overrides", wanted).set("former", cluster.overrides());
    return changed(tx, cluster, "limit_overrides_set", meta);
  }

  private static Cluster changed(Mutation tx, Cluster before, String action, ObjectNode meta)
      throws SQLException {
    Rehearsal.requireInReach(tx, before.cell());
    tx.audit(AuditSubject.of(before), action, meta);
    tx.clusterChanged(before);
    return get(tx, before.id());
  }

  /** The id of the plan with that code; null takes the free one. */
  static UUID planId(Tx tx, String wanted) throws SQLException {
    var code = wanted == null ? PLAN_DEFAULT : wanted;
    return tx.one("plans/by_code", UUID.class, code)
        .orElseThrow(() -> Refusal.invalid("plan: there is no plan '" + code + "'").about("plan"));
  }

  /** Finds or creates a cluster and its tenant, and locks both rows until the transaction ends. */
  static Ensured ensure(Mutation tx, Creation wanted) throws SQLException {
    var tenant = Tenants.ensure(tx, wanted.tenantSlug(), wanted.tenantName());
    var tenantId = tenant.value().tenantId();
    var plan = planId(tx, wanted.plan());
    var known = tx.one("clusters/lock_by_slug", UUID.class, wanted.slug());
    if (known.isEmpty()) {
      var cell =
          wanted.cell() == null
              ? Cells.mostFreeCapacity(tx, plan)
              : Cells.toCall(tx, wanted.cell());
      var made =
          tx.one("clusters/insert", UUID.class, wanted.slug(), tenantId, cell.cellId(), plan);
      if (made.isPresent()) {
        var cluster = get(tx, made.get());
        tx.clusterCreated(cluster);
        return new Ensured(cluster, true, tenant.created());
      }
      known = tx.one("clusters/lock_by_slug", UUID.class, wanted.slug());
    }
    var cluster = get(tx, known.orElseThrow());
    refuseForeign(tx, cluster, tenantId, wanted.cell());
    return new Ensured(cluster, false, tenant.created());
  }

  /** Locks the cluster's row and reads it. */
  public static Cluster lock(Tx tx, UUID id) throws SQLException {
    var _ = tx.one("clusters/lock_by_id", UUID.class, id);
    return get(tx, id);
  }

  public static Cluster get(Tx tx, UUID id) throws SQLException {
    return tx.one("clusters/by_id", Cluster.class, id)
        .orElseThrow(() -> Refusal.clusterUnknown(id));
  }

  private static void refuseForeign(Tx tx, Cluster cluster, UUID tenantId, String cell)
      throws SQLException {
    if (!cluster.tenantId().equals(tenantId)) {
      throw Refusal.conflict(
              "cluster_slug: '%s' belongs to another tenant".formatted(cluster.slug()))
          .about("cluster_slug");
    }
    refuseDeleting(cluster);
    if (cell != null && !Cells.resolve(tx, cell).slug().equals(cluster.cell())) {
      throw Refusal.conflict(
              "cell: cluster '%s' lives on cell '%s'; only a move changes that"
                  .formatted(cluster.slug(), cluster.cell()))
          .about("cell");
    }
  }

  static void refuseDeleting(Cluster cluster) {
    if (cluster.status().equals("deleting")) {
      throw Refusal.deleting("cluster %s is being deleted".formatted(cluster.slug()));
    }
  }
}
