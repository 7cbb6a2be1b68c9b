package dev.queencell.state.control;

import dev.queencell.http.Json;
import dev.queencell.http.sql.Tx;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/** What a customer sees as "their Queen": one slug, one plan, one cell, one queue namespace. */
public final class Clusters {
  /**
   * A cluster as the control plane shows it.
   *
   * @param cell the slug of the cell that it lives on
   * @param overrides empty when none are set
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
      ObjectNode overrides) {}

  /**
   * What a creation asks for.
   *
   * @param tenantName used when the tenant is new; null takes the slug
   * @param plan used when the cluster is new; null takes the free one
   * @param cell slug or id; null means the cell with the most room
   */
  public record Creation(
      String tenantSlug, String tenantName, String slug, String plan, String cell) {}

  /** A cluster, and which of it and its tenant this call made. */
  record Ensured(Cluster cluster, boolean created, boolean tenantCreated) {}

  public static final List<String> STATUSES =
      List.of("active", "push_blocked", "suspended", "deleting");

  public static final int PAGE_ROWS_MAX = 1000;

  /** The broker's namespace for requests that name no tenant. */
  public static final UUID DEFAULT_NAMESPACE = new UUID(0, 1);

  private static final String PLAN_DEFAULT = "free";

  private final Ledger ledger;

  public Clusters(Ledger ledger) {
    this.ledger = ledger;
  }

  /** Makes a cluster, and its tenant if that is new, or finds it. */
  public Made<Cluster> create(Creation wanted) {
    return ledger.write(
        mutation -> {
          var made = ensure(mutation, wanted);
          if (made.created()) {
            mutation.audit(made.cluster(), "cluster_created", Json.object());
          }
          return new Made<>(made.cluster(), made.created());
        });
  }

  /** The next page of clusters, by slug, of one plan or of all. */
  public List<Cluster> page(String afterSlug, String plan) {
    return ledger.read(
        tx -> tx.list("clusters/page", Cluster.class, afterSlug, plan, plan, PAGE_ROWS_MAX));
  }

  public Cluster bySlug(String slug) {
    return ledger.read(
        tx ->
            tx.one("clusters/by_slug", Cluster.class, slug)
                .orElseThrow(() -> Refusal.clusterUnknown(slug)));
  }

  /** The cluster of a slug or an id. */
  public Cluster find(String reference) {
    return Ids.isUuid(reference)
        ? ledger.read(tx -> get(tx, UUID.fromString(reference)))
        : bySlug(reference);
  }

  public Cluster setStatus(UUID id, String status) {
    return change(
        id,
        (mutation, cluster) -> {
          if (!cluster.status().equals(status)) {
            mutation.tx().change("clusters/set_status", status, id);
            var meta = Json.object().put("from", cluster.status()).put("to", status);
            mutation.audit(cluster, "cluster_status_set", meta);
            mutation.clusterChanged(cluster);
          }
        });
  }

  public Cluster setPlan(UUID id, String planCode) {
    return change(id, (mutation, cluster) -> assignPlan(mutation, cluster, planCode));
  }

  /**
   * Replaces the overrides as a whole.
   *
   * @param overrides checked by the caller; empty clears them
   */
  public Cluster setOverrides(UUID id, ObjectNode overrides) {
    return change(id, (mutation, cluster) -> assignOverrides(mutation, cluster, overrides));
  }

  /** Makes or finds a cluster and its tenant, and holds both rows until the transaction ends. */
  static Ensured ensure(Mutation mutation, Creation wanted) throws SQLException {
    var tenant = Tenants.ensure(mutation, wanted.tenantSlug(), wanted.tenantName());
    var tenantId = tenant.value().tenantId();
    var tx = mutation.tx();
    var plan = Plans.resolve(tx, wanted.plan() == null ? PLAN_DEFAULT : wanted.plan());
    var known = tx.one("clusters/lock_by_slug", UUID.class, wanted.slug());
    if (known.isEmpty()) {
      var cell =
          wanted.cell() == null ? Cells.roomiest(tx, plan) : Cells.resolve(tx, wanted.cell());
      var made =
          tx.one("clusters/insert", UUID.class, wanted.slug(), tenantId, cell.cellId(), plan);
      if (made.isPresent()) {
        var cluster = get(tx, made.get());
        mutation.clusterChanged(cluster);
        return new Ensured(cluster, true, tenant.created());
      }
      known = tx.one("clusters/lock_by_slug", UUID.class, wanted.slug());
    }
    var cluster = get(tx, known.orElseThrow());
    refuseForeign(tx, cluster, tenantId, wanted.cell());
    return new Ensured(cluster, false, tenant.created());
  }

  static void assignPlan(Mutation mutation, Cluster cluster, String planCode) throws SQLException {
    var plan = Plans.resolve(mutation.tx(), planCode);
    if (!planCode.equals(cluster.planCode())) {
      mutation.tx().change("clusters/set_plan", plan, cluster.id());
      var meta = Json.object().put("from", cluster.planCode()).put("to", planCode);
      mutation.audit(cluster, "plan_assigned", meta);
      mutation.clusterChanged(cluster);
    }
  }

  static void assignOverrides(Mutation mutation, Cluster cluster, ObjectNode overrides)
      throws SQLException {
    if (!overrides.equals(cluster.overrides())) {
      var wanted = overrides.isEmpty() ? null : overrides;
      mutation
          .tx()
          .change(
              "clusters/set_overrides", wanted == null ? null : wanted.toString(), cluster.id());
      mutation.audit(cluster, "limit_overrides_set", Json.object().set("overrides", wanted));
      mutation.clusterChanged(cluster);
    }
  }

  /** Holds the cluster's row and reads it. */
  public static Cluster lock(Tx tx, UUID id) throws SQLException {
    var _ = tx.one("clusters/lock_by_id", UUID.class, id);
    return get(tx, id);
  }

  static Cluster get(Tx tx, UUID id) throws SQLException {
    return tx.one("clusters/by_id", Cluster.class, id)
        .orElseThrow(() -> Refusal.clusterUnknown(id.toString()));
  }

  @FunctionalInterface
  private interface Step {
    void run(Mutation mutation, Cluster cluster) throws SQLException;
  }

  private Cluster change(UUID id, Step step) {
    return ledger.write(
        mutation -> {
          step.run(mutation, lock(mutation.tx(), id));
          return get(mutation.tx(), id);
        });
  }

  private static void refuseForeign(Tx tx, Cluster cluster, UUID tenantId, String cell)
      throws SQLException {
    if (!cluster.tenantId().equals(tenantId)) {
      throw Refusal.conflict(
          "cluster_slug: '%s' belongs to another tenant".formatted(cluster.slug()));
    }
    refuseDeleting(cluster);
    if (cell != null && !Cells.resolve(tx, cell).slug().equals(cluster.cell())) {
      throw Refusal.conflict(
          "cell: cluster '%s' lives on cell '%s'; only a move changes that"
              .formatted(cluster.slug(), cluster.cell()));
    }
  }

  static void refuseDeleting(Cluster cluster) {
    if (cluster.status().equals("deleting")) {
      throw Refusal.deleting("cluster %s is being deleted".formatted(cluster.slug()));
    }
  }
}
