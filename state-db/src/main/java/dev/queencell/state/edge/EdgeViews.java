package dev.queencell.state.edge;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import dev.queencell.http.sql.Tx;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.policy.EffectiveLimits;
import dev.queencell.state.policy.EffectiveStatus;
import dev.queencell.state.policy.Features;
import dev.queencell.state.policy.Limit;
import dev.queencell.state.policy.StorageQuota;
import dev.queencell.state.store.Database;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/** Clusters and keys as the edge sees them: merged, ready to apply. Thread-safe. */
public final class EdgeViews {
  public static final int PAGE_ROWS_MAX = 200;

  private final Database database;

  public EdgeViews(Database database) {
    this.database = database;
  }

  /**
   * The cluster of a slug.
   *
   * @throws HttpProblem 404 {@code cluster_unknown}
   */
  public ObjectNode clusterBySlug(String slug) {
    return database.transaction(
        tx ->
            cluster(
                tx,
                tx.one("edge/id_of_slug", UUID.class, slug)
                    .orElseThrow(() -> Refusal.clusterUnknown(slug))));
  }

  /**
   * The cluster of an id.
   *
   * @throws HttpProblem 404 {@code cluster_unknown}
   */
  public ObjectNode clusterById(UUID id) {
    return database.transaction(tx -> cluster(tx, id));
  }

  /**
   * A live key and its cluster.
   *
   * @throws HttpProblem 404 {@code key_unknown}, also for a revoked key
   */
  public ObjectNode key(String hash) {
    return database.transaction(
        tx -> {
          var key =
              tx.one("keys/by_hash", ObjectNode.class, hash)
                  .filter(found -> !found.get("revoked").booleanValue())
                  .orElseThrow(() -> Refusal.keyUnknown("of that hash"));
          var clusterId = UUID.fromString(key.get("cluster_id").stringValue());
          key.set("cluster", cluster(tx, clusterId));
          return key.retain("id", "cluster_id", "scopes", "cluster");
        });
  }

  /** The next page of clusters, by slug, each with what it has used of its quotas. */
  public List<ObjectNode> page(String afterSlug) {
    var rows =
        database.transaction(
            tx -> tx.list("edge/cluster_page", ObjectNode.class, afterSlug, PAGE_ROWS_MAX));
    return rows.stream().map(EdgeViews::viewWithUse).toList();
  }

  private static ObjectNode viewWithUse(ObjectNode row) {
    var used =
        Json.object()
            .put("max_retained_bytes", row.get("storage_bytes").longValue())
            .put("monthly_msgs_quota", row.get("month_msgs").longValue());
    return view(row).set("used", used);
  }

  /** Whether limits are enforced by all proxies; null leaves it to each one's own setting. */
  public Boolean enforce() {
    return database.transaction(tx -> tx.one("edge/settings", Boolean.class)).orElse(null);
  }

  /** Notes that keys were in use just now. */
  public void markUsed(List<UUID> keyIds) {
    database.transaction(tx -> tx.change("keys/mark_used", keyIds));
  }

  private static ObjectNode cluster(Tx tx, UUID id) throws SQLException {
    return tx.one("edge/cluster_by_id", ObjectNode.class, id)
        .map(EdgeViews::view)
        .orElseThrow(() -> Refusal.clusterUnknown(id.toString()));
  }

  private static ObjectNode view(ObjectNode row) {
    var limits = EffectiveLimits.of(row);
    var status =
        EffectiveStatus.of(row.get("tenant_status").stringValue(), row.get("status").stringValue());
    // By the cap of now: a higher one need not wait for the next measurement.
    boolean storage =
        row.get("storage_over").booleanValue()
            && StorageQuota.over(
                true, limits.get(Limit.MAX_RETAINED_BYTES), row.get("storage_bytes").longValue());
    var quota = limits.get(Limit.MONTHLY_MSGS_QUOTA);
    boolean monthly = quota != null && row.get("month_msgs").longValue() >= quota;
    row.set("features", Features.effective(row.get("features"), row.get("overrides")));
    var view =
        row.retain(
            "id", "slug", "tenant_id", "broker_tenant_uuid", "plan_code", "cell", "features");
    view.put("status", status.wireName());
    EffectiveLimits.write(limits, view.putObject("limits"));
    view.putObject("blocks").put("storage", storage).put("monthly", monthly);
    return view;
  }
}
