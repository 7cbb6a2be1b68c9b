package dev.queencell.proxy.edge;

import dev.queencell.proxy.body.Members;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.limit.Allowance;
import dev.queencell.proxy.limit.Denial;
import dev.queencell.proxy.limit.Messages.Target;
import java.math.BigDecimal;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The management bodies with limits on what they say: {@code /configure} may not keep messages
 * beyond the plan's ceiling, and it and a dead-letter replay may create a queue. What is no JSON
 * object passes: the broker says its own 400.
 */
record ManagementBodies(Allowance quota) {
  private static final String PARTITION_DEFAULT = "Default";
  private static final List<String> RETENTION_OPTIONS =
      List.of("retentionSeconds", "completedRetentionSeconds");

  private static final Set<String> READ =
      Set.of(
          "queue",
          "partition",
          "toQueue",
          "options",
          "retentionSeconds",
          "completedRetentionSeconds");

  void configure(byte[] bytes) {
    var body = Members.pick(bytes, READ);
    long ceiling = quota.cluster().limits().retentionSeconds();
    if (ceiling != ClusterLimits.UNLIMITED) {
      checkRetention(body, "", ceiling);
      if (body.get("options") instanceof ObjectNode options) {
        checkRetention(options, "options.", ceiling);
      }
    }
    var queue = body.path("queue");
    if (queue.isString()) {
      quota.admitTargets(List.of(new Target(queue.stringValue(), null)));
    }
  }

  void replay(byte[] bytes) {
    var body = Members.pick(bytes, READ);
    var queue = nameOrNull(body.path("queue"));
    var partition = nameOrNull(body.path("partition"));
    if (queue == null && partition == null) {
      return;
    }
    if (queue == null || partition == null) {
      quota.deny(
          new Denial(
              Denial.Reason.REPLAY_DEST,
              "a replay elsewhere names queue and partition; %s is missing"
                  .formatted(queue == null ? "queue" : "partition")));
      return;
    }
    quota.admitTargets(List.of(new Target(queue, partition)));
  }

  /** A job that replays into another queue keeps the names of the partitions. */
  void replayJob(byte[] bytes) {
    var body = Members.pick(bytes, READ);
    var toQueue = nameOrNull(body.path("toQueue"));
    if (toQueue != null && body.path("queue").isString()) {
      var partitions =
          quota.partitionsOf(body.path("queue").stringValue()).orElse(Set.of(PARTITION_DEFAULT));
      quota.admitTargets(partitions.stream().map(name -> new Target(toQueue, name)).toList());
    }
  }

  private void checkRetention(ObjectNode options, String prefix, long ceiling) {
    for (var name : RETENTION_OPTIONS) {
      var wanted = number(options.path(name));
      if (wanted != null && wanted.compareTo(BigDecimal.valueOf(ceiling)) > 0) {
        quota.deny(
            new Denial(
                Denial.Reason.RETENTION,
                "%s%s is %s; the plan allows at most %d".formatted(prefix, name, wanted, ceiling)));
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

  private static String nameOrNull(JsonNode value) {
    return value.isString() && !value.stringValue().isBlank() ? value.stringValue().strip() : null;
  }
}
