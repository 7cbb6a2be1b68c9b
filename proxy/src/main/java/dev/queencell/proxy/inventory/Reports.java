package dev.queencell.proxy.inventory;

import dev.queencell.platform.Json;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.StateClient;
import dev.queencell.proxy.directory.StateUnavailableException;
import dev.queencell.proxy.inventory.BrokerInventory.Queues;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.node.ObjectNode;

/**
 * Sends the inventories (queues and stored bytes) of many clusters (tenants' sets of queues) to the
 * tenant-state service, in as few calls as its size limits allow.
 */
record Reports(StateClient state) {
  private static final int QUEUES_MAX = 10_000;
  private static final int NAME_CHARS_MAX = 1024;

  /** Leaves space for the JSON envelope within a body of 1 MiB. */
  private static final int BYTES_MAX = 1_000_000;

  /**
   * Sends the inventories; sending one again is harmless.
   *
   * @throws StateUnavailableException when some may not have arrived
   */
  void send(Map<ClusterView, Queues> found) {
    var batch = new ArrayList<ObjectNode>();
    long batchBytes = 0;
    for (var one : found.entrySet()) {
      var report = report(one.getKey(), one.getValue(), QUEUES_MAX);
      int bytes = Json.bytes(report).length;
      while (bytes > BYTES_MAX) {
        report = report(one.getKey(), one.getValue(), report.get("queues").size() / 2);
        bytes = Json.bytes(report).length;
      }
      if (batchBytes + bytes > BYTES_MAX) {
        post(batch);
        batch.clear();
        batchBytes = 0;
      }
      batch.add(report);
      batchBytes += bytes;
    }
    if (!batch.isEmpty()) {
      post(batch);
    }
  }

  private void post(List<ObjectNode> reports) {
    var body = Json.object();
    body.putArray("clusters").addAll(reports);
    state.require("POST", "/api/edge/inventories", body);
  }

  private static ObjectNode report(ClusterView cluster, Queues found, int queuesMax) {
    var report = Json.object().put("id", cluster.id()).put("retained_bytes", found.retainedBytes());
    report.put("full", found.isFull());
    report.put("complete", found.partitionsByQueue().size() <= queuesMax);
    if (found.holdings() != null) {
      report.set("holdings", found.holdings().toJson());
    }
    if (found.scheduledRuns() != null) {
      report.set("scheduled_runs", found.scheduledRuns().toJson());
    }
    var list = report.putArray("queues");
    found.partitionsByQueue().keySet().stream()
        .filter(Reports::isStorable)
        .limit(queuesMax)
        .forEach(queue ->
            list.addObject()
                .put("name", queue)
                .put("partitions", found.partitionsByQueue().get(queue)));
    return report;
  }

  /** A name that the tenant state refuses would fail the reports of other clusters too. */
  private static boolean isStorable(String name) {
    return !name.isEmpty() && name.length() <= NAME_CHARS_MAX && name.indexOf(0) < 0;
  }
}
