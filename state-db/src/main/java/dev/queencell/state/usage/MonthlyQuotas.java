package dev.queencell.state.usage;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.platform.Json;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.ClusterRow;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.policy.EffectiveLimits;
import dev.queencell.state.policy.MonthlyQuota;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * Checks clusters' message counts against their quotas for the current month (UTC). A cluster is a
 * tenant's set of queues. A warning and a block are each mailed at most once per cluster and month,
 * rising only. Every block and release is stored, and published on the proxies' feed of changes, in
 * the transaction of the check. Thread-safe.
 *
 * @param warnPercent the share of a quota from which a tenant is warned
 */
public record MonthlyQuotas(TransactionRunner transactions, int warnPercent) {
  private record Standing(
      UUID id,
      String slug,
      UUID tenantId,
      Long monthlyMsgsQuota,
      ObjectNode overrides,
      long msgs,
      String announced,
      boolean blocked)
      implements ClusterRow {}

  private record Past(UUID id, String month, String slug, UUID tenantId) implements ClusterRow {}

  private static final int PAGE_ROWS = 500;
  private static final UUID BEFORE_ALL = new UUID(0, 0);

  /** Checks every cluster that has usage this month, and ends the blocks of past months. */
  public void judgeAll() {
    var after = BEFORE_ALL;
    while (after != null) {
      var from = after;
      after = transactions.write(tx -> judgePage(tx, from));
    }
    while (transactions.write(MonthlyQuotas::endPastBlocks) == PAGE_ROWS) {
      // A page at a time.
    }
  }

  /** Checks a cluster whose quota may have changed. */
  public void judge(UUID clusterId) {
    transactions.change(tx -> judge(tx, List.of(clusterId)));
  }

  /** Checks clusters whose counts or quotas may have changed in this transaction. */
  void judge(Mutation tx, List<UUID> clusterIds) throws SQLException {
    for (var now : tx.list("usage/quotas_of_clusters", Standing.class, clusterIds)) {
      judge(tx, now);
    }
  }

  private UUID judgePage(Mutation tx, UUID after) throws SQLException {
    var ids = tx.list("usage/clusters_of_month", UUID.class, after, PAGE_ROWS);
    judge(tx, ids);
    return ids.size() == PAGE_ROWS ? ids.getLast() : null;
  }

  private void judge(Mutation tx, Standing now) throws SQLException {
    var quota =
        EffectiveLimits.one(PlanLimit.MONTHLY_MSGS_QUOTA, now.monthlyMsgsQuota(), now.overrides());
    var level = MonthlyQuota.of(now.msgs(), quota, warnPercent);
    boolean blocked = level == MonthlyQuota.BLOCKED;
    boolean rises = level.compareTo(MonthlyQuota.named(now.announced())) > 0;
    if (!rises && blocked == now.blocked()) {
      return;
    }
    var meta = Json.object().put("msgs", now.msgs()).put("monthly_msgs_quota", quota);
    if (rises) {
      var kind = blocked ? "cluster_monthly_quota_blocked" : "cluster_monthly_quota_warning";
      var payload = meta.deepCopy().put("cluster_id", now.id().toString()).put("slug", now.slug());
      tx.change("ledger/insert_outbox", kind, payload.toString());
    }
    if (blocked != now.blocked()) {
      var action = blocked ? "monthly_quota_blocked" : "monthly_quota_released";
      tx.auditSystem(AuditSubject.of(now), action, meta);
      tx.clusterChanged(now);
    }
    var announced = rises ? level.wireName() : now.announced();
    tx.change("usage/set_month", announced, blocked, now.id());
  }

  private static int endPastBlocks(Mutation tx) throws SQLException {
    var past = tx.list("usage/blocked_in_past", Past.class, PAGE_ROWS);
    for (var block : past) {
      tx.change("usage/end_past_block", block.id(), block.month());
      var meta = Json.object().put("month", block.month());
      tx.auditSystem(AuditSubject.of(block), "monthly_quota_released", meta);
      tx.clusterChanged(block);
    }
    return past.size();
  }
}
