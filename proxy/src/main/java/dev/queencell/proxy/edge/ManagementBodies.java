package dev.queencell.proxy.edge;

import dev.queencell.http.Json;
import dev.queencell.proxy.body.PushScan;
import dev.queencell.proxy.directory.ClusterLimits;
import java.math.BigDecimal;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The management bodies with limits on what they say: {@code /configure} may not keep messages
 * beyond the plan's ceiling, and it and a dead-letter replay may create a queue. They are rare and
 * small, so that a tree is fine. What is no JSON object passes: the broker says its own 400.
 */
record ManagementBodies(LimitCheck quota) {
  private static final String PARTITION_DEFAULT = "Default";
  private static final List<String> RETENTION_OPTIONS =
      List.of("retentionSeconds", "completedRetentionSeconds");

  void configure(byte[] bytes) {
    var body = Json.readObjectOrEmpty(bytes);
    long ceiling = quota.cluster.limits().retentionSeconds();
    if (ceiling != ClusterLimits.UNLIMITED) {
      checkRetention(body, "", ceiling);
      if (body.get("options") instanceof ObjectNode options) {
        checkRetention(options, "options.", ceiling);
      }
    }
    var queue = body.path("queue");
    if (queue.isString() && !pausesExisting(body, queue.stringValue())) {
      quota.admit(List.of(new PushScan.Pair(queue.stringValue(), PARTITION_DEFAULT)));
    }
  }

  /** A queue at its cap of partitions can still be paused and resumed. */
  private boolean pausesExisting(ObjectNode body, String queue) {
    return (body.has("paused") || body.path("options").has("paused"))
        && !quota.partitionsOf(queue).orElse(Set.of()).isEmpty();
  }

  void replay(byte[] bytes) {
    var body = Json.readObjectOrEmpty(bytes);
    var queue = half(body.path("queue"));
    var partition = half(body.path("partition"));
    if (queue == null && partition == null) {
      return;
    }
    if (queue == null || partition == null) {
      quota.refuse(
          "replay_dest",
          Refusals.invalidRequest(
              "a replay elsewhere names queue and partition; %s is missing"
                  .formatted(queue == null ? "queue" : "partition")));
      return;
    }
    quota.admit(List.of(new PushScan.Pair(queue, partition)));
  }

  /** A job that replays into another queue keeps the names of the partitions. */
  void replayJob(byte[] bytes) {
    var body = Json.readObjectOrEmpty(bytes);
    var toQueue = half(body.path("toQueue"));
    if (toQueue != null && body.path("queue").isString()) {
      var partitions =
          quota.partitionsOf(body.path("queue").stringValue()).orElse(Set.of(PARTITION_DEFAULT));
      quota.admit(partitions.stream().map(name -> new PushScan.Pair(toQueue, name)).toList());
    }
  }

  private void checkRetention(ObjectNode options, String prefix, long ceiling) {
    for (var name : RETENTION_OPTIONS) {
      var wanted = number(options.path(name));
      if (wanted != null && wanted.compareTo(BigDecimal.valueOf(ceiling)) > 0) {
        quota.refuseQuota(
            "retention",
            "%s%s is %s; the plan allows at most %d".formatted(prefix, name, wanted, ceiling));
        return;
      }
    }
  }

  private static BigDecimal number(JsonNode value) {
    try {
      if (value.isNumber()) {
        return value.decimalValue();
      }
      return value.isString() ? new BigDecimal(value.stringValue().strip()) : null;
    } catch (NumberFormatException e) {
      return null;
    }
  }

  private static String half(JsonNode value) {
    return value.isString() && !value.stringValue().isBlank() ? value.stringValue().strip() : null;
  }
}
