package dev.queencell.state.usage;

import dev.queencell.api.plan.Holdings;
import dev.queencell.api.plan.PlanLimit;
import dev.queencell.api.plan.ScheduledRuns;
import dev.queencell.platform.Json;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.ClusterRow;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.policy.EffectiveLimits;
import dev.queencell.state.policy.MonthlyQuota;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Records each cluster's storage at its broker, as a proxy last reported it: its queues, and
 * whether the broker refuses pushes for its quota. A cluster is a tenant's set of queues. This is
 * only for bills, emails and the console; the broker enforces the quota. Reports are serialised, so
 * several proxies may send them.
 */
public final class Storage {
  /** A queue and how many partitions it has. */
  public record Queue(String name, long partitions) {}

  /**
   * A cluster's queues and stored bytes, as a proxy polled them from the broker.
   *
   * @param retainedBytes null if the broker did not report them
   * @param isFull whether the broker refuses pushes for the quota; null if not reported
   * @param holdings the breakdown of these bytes; null if not reported
   * @param complete false if the list of queues is truncated
   * @param scheduledRuns for {@link Metering#countRuns}; null if not reported
   */
  public record Inventory(
      Long retainedBytes,
      Boolean isFull,
      Holdings holdings,
      boolean complete,
      List<Queue> queues,
      ScheduledRuns scheduledRuns) {}

  private record Known(
      UUID id,
      String slug,
      UUID tenantId,
      Long maxRetainedBytes,
      ObjectNode overrides,
      Long retainedBytes,
      JsonNode holdings,
      boolean overQuota)
      implements ClusterRow {}

  /** What is stored of a cluster's bytes. */
  private record State(UUID id, Long retainedBytes, boolean overQuota, Holdings holdings) {}

  public static final int QUEUES_MAX = 10_000;

  /** The most clusters in one report. */
  public static final int CLUSTERS_MAX = 1_000;

  private Storage() {}

  /** Stores the inventories of some clusters, by id; a deleted cluster is skipped. */
  public static void report(Mutation tx, Map<UUID, Inventory> seen, int warnPercent)
      throws SQLException {
    tx.change("storage/take_turn");
    var clusters = tx.list("storage/clusters", Known.class, List.copyOf(seen.keySet()));
    var changed = new ArrayList<State>();
    for (var known : clusters) {
      var now = seen.get(known.id());
      if (now.retainedBytes() == null) {
        continue;
      }
      boolean over = Objects.requireNonNullElse(now.isFull(), known.overQuota());
      note(tx, known, now.retainedBytes(), over, warnPercent);
      if (over != known.overQuota()
          || !now.retainedBytes().equals(known.retainedBytes())
          || !Objects.equals(now.holdings(), Holdings.of(known.holdings()))) {
        changed.add(new State(known.id(), now.retainedBytes(), over, now.holdings()));
      }
    }
    tx.change(
        "storage/set_states",
        changed.stream().map(State::id).toList(),
        changed.stream().map(State::retainedBytes).toList(),
        changed.stream().map(State::overQuota).toList(),
        changed.stream()
            .map(State::holdings)
            .map(holdings -> holdings == null ? "null" : holdings.toJson().toString())
            .toList());
    putQueues(tx, clusters.stream().map(Known::id).toList(), seen);
  }

  /** Audits the beginning and the end of a block, and announces a quota that is running out. */
  private static void note(
      Mutation tx, Known known, long measuredBytes, boolean over, int warnPercent)
      throws SQLException {
    var capBytes =
        EffectiveLimits.one(
            PlanLimit.MAX_RETAINED_BYTES, known.maxRetainedBytes(), known.overrides());
    var bytes =
        Json.object().put("retained_bytes", measuredBytes).put("max_retained_bytes", capBytes);
    if (over != known.overQuota()) {
      audit(tx, known, over, bytes);
      tx.clusterChanged(known);
    }
    if (measuredBytes > 0
        && MonthlyQuota.of(measuredBytes, capBytes, warnPercent) != MonthlyQuota.NONE) {
      announce(tx, known, over, bytes);
    }
  }

  /**
   * Audits nothing for a day after a block's end: a cluster at its quota crosses it all the time.
   */
  private static void audit(Mutation tx, Known cluster, boolean over, ObjectNode bytes)
      throws SQLException {
    if (tx.one("storage/release_of_day", UUID.class, cluster.id()).isEmpty()) {
      var action = over ? "storage_quota_blocked" : "storage_quota_released";
      tx.auditSystem(AuditSubject.of(cluster), action, bytes);
    }
  }

  /** Puts a notice of each level into the outbox once a month, however often the bytes cross it. */
  private static void announce(Mutation tx, Known cluster, boolean over, ObjectNode bytes)
      throws SQLException {
    if (tx.change("storage/announce", cluster.id(), over ? "blocked" : "warned") > 0) {
      var kind = over ? "cluster_storage_quota_blocked" : "cluster_storage_quota_warning";
      bytes.put("cluster_id", cluster.id().toString()).put("slug", cluster.slug());
      tx.change("ledger/insert_outbox", kind, bytes.toString());
    }
  }

  private static void putQueues(Mutation tx, List<UUID> clusterIds, Map<UUID, Inventory> seen)
      throws SQLException {
    var owners = new ArrayList<UUID>();
    var names = new ArrayList<String>();
    var partitions = new ArrayList<Long>();
    for (var id : clusterIds) {
      for (var queue : seen.get(id).queues()) {
        owners.add(id);
        names.add(queue.name());
        partitions.add(queue.partitions());
      }
    }
    tx.change("storage/put_queues", owners, names, partitions);
    var complete = clusterIds.stream().filter(id -> seen.get(id).complete()).toList();
    tx.change("storage/drop_other_queues", complete, owners, names);
  }
}
