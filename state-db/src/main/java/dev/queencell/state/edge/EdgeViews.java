package dev.queencell.state.edge;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.plan.PlanLimit;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.policy.EffectiveLimits;
import dev.queencell.state.policy.EffectiveStatus;
import dev.queencell.state.policy.Features;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads clusters (tenants' sets of queues) and API keys in the form that the proxy enforces, with
 * plan limits, overrides and statuses already merged.
 */
public final class EdgeViews {
  public static final int PAGE_ROWS_MAX = 200;

  private EdgeViews() {}

  /**
   * The cluster of an id.
   *
   * @throws HttpProblem 404 {@code cluster_unknown}
   */
  public static ObjectNode clusterById(Tx tx, UUID id) throws SQLException {
    var row = tx.one("edge/cluster_by_id", ObjectNode.class, id);
    return view(row.orElseThrow(() -> Refusal.clusterUnknown(id)));
  }

  /** The quota that blocks the pushes of a cluster's view, by its name in responses; or null. */
  public static String pushBlock(JsonNode view) {
    if (view.at("/blocks/storage").booleanValue()) {
      return "storage";
    }
    return view.at("/blocks/monthly").booleanValue() ? "monthly_quota" : null;
  }

  /**
   * A live key and its cluster.
   *
   * @throws HttpProblem 404 {@code key_unknown}, also for a revoked key
   */
  public static ObjectNode key(Tx tx, String hash) throws SQLException {
    var key =
        tx.one("keys/by_hash", ObjectNode.class, hash)
            .filter(found -> !found.get("revoked").booleanValue())
            .orElseThrow(() -> Refusal.keyUnknown("of that hash"));
    var clusterId = UUID.fromString(key.get("cluster_id").stringValue());
    key.set("cluster", clusterById(tx, clusterId));
    var grants = key.get("grants").stringValue(null);
    key.retain("id", "cluster_id", "name", "scopes", "cluster").put("hash", hash);
    return withGrants(key, grants);
  }

  /**
   * Adds a key's grants, encoded for the broker. Invalid ones, from an edit of the table, are left
   * out: that key then allows nothing, and the other keys of a listing still arrive.
   *
   * @param grants their JSON; null for a key with scopes
   */
  static ObjectNode withGrants(ObjectNode key, String grants) {
    try {
      return grants == null
          ? key
          : key.put("grants", Grants.read(Json.mapper().readTree(grants)).encode());
    } catch (IllegalArgumentException e) {
      return key;
    }
  }

  /** The same by the key's id. */
  public static ObjectNode keyById(Tx tx, UUID id) throws SQLException {
    var hash = tx.one("keys/hash_by_id", String.class, id);
    return key(tx, hash.orElseThrow(() -> Refusal.keyUnknown(id.toString())));
  }

  /** The next page of clusters, by slug, each with what it has used of its quotas. */
  public static List<ObjectNode> page(Tx tx, String afterSlug) throws SQLException {
    var rows = tx.list("edge/cluster_page", ObjectNode.class, afterSlug, PAGE_ROWS_MAX);
    return rows.stream().map(EdgeViews::viewWithUse).toList();
  }

  private static ObjectNode viewWithUse(ObjectNode row) {
    var used =
        Json.object()
            .put("max_retained_bytes", row.get("storage_bytes").longValue())
            .put("monthly_msgs_quota", row.get("month_msgs").longValue());
    return view(row).set("used", used);
  }

  private static ObjectNode view(ObjectNode row) {
    var limits = EffectiveLimits.ofRow(row.get("plan"), row.get("overrides"));
    var status =
        EffectiveStatus.of(row.get("tenant_status").stringValue(), row.get("status").stringValue());
    boolean storage = row.get("storage_over").booleanValue();
    var quota = limits.get(PlanLimit.MONTHLY_MSGS_QUOTA);
    boolean monthly = quota != null && row.get("month_msgs").longValue() >= quota;
    row.set("features", Features.effective(row.get("features"), row.get("overrides")));
    var view =
        row.retain(
            "id", "slug", "tenant_id", "broker_tenant_uuid", "plan_code", "cell", "features");
    view.put("status", status.wireName());
    view.set("limits", EffectiveLimits.toJson(limits));
    view.putObject("blocks").put("storage", storage).put("monthly", monthly);
    return view;
  }
}
