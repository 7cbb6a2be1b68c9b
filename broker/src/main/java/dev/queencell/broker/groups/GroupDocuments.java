package dev.queencell.broker.groups;

import dev.queencell.broker.http.Times;
import dev.queencell.http.Json;
import java.time.Instant;
import java.util.List;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The documents of consumer groups. */
final class GroupDocuments {
  /** A group that is further behind than this is said to lag. */
  private static final long LAGGING_SECONDS = 300;

  /** A group without a sign of life for so long is said to have no consumer. */
  private static final long ABSENT_SECONDS = 30;

  private static final double SECONDS_PER_HOUR = 3600.0;

  private GroupDocuments() {}

  static ArrayNode list(List<GroupView> groups, boolean cellPaused) {
    var array = Json.mapper().createArrayNode();
    for (var group : groups) {
      var entry = array.addObject().put("name", group.name());
      entry.putArray("topics").add(group.queue());
      entry
          .put("queueName", group.queue())
          .put("members", group.cursors())
          .put("partitionCursors", group.cursors())
          .put("partitionsWithLag", group.lagging())
          .put("totalLag", group.lag())
          .put("maxTimeLag", group.lagSeconds())
          .put("state", state(group))
          .put("storage", "segments")
          .put("subscriptionMode", group.mode())
          .put("subscriptionTimestamp", Times.textOrNull(group.subscribedFrom()))
          .put(
              "subscriptionCreatedAt",
              group.mode() == null ? null : Times.textOrNull(group.createdAt()))
          .put("conflation", group.conflation());
      standing(entry, group, cellPaused);
    }
    return array;
  }

  /** Why the group stands still, if it does, and the facts behind the reason. */
  private static void standing(ObjectNode entry, GroupView group, boolean cellPaused) {
    var pausedBy = cellPaused ? "cell" : group.paused() ? "queue" : null;
    entry
        .put("reason", pausedBy == null ? reason(group) : "paused")
        .put("pausedBy", pausedBy)
        .put("waitingConsumers", group.consumers().waiting())
        .put("lastPopAt", Times.textOrNull(group.consumers().lastPopAt()))
        .put("lastAckAt", Times.textOrNull(group.consumers().lastAckAt()))
        .put("leasedPartitions", group.leased());
    if (group.head() == null) {
      entry.putNull("head");
    } else {
      delivery(entry.putObject("head"), group.head()).put("offset", group.head().nextOffset());
    }
  }

  private static String reason(GroupView group) {
    var head = group.head();
    if (head == null) {
      return "caught_up";
    }
    var delivery = head.delivery();
    if (delivery.leaseExpiresAt() != null || delivery.retryAt() != null) {
      return delivery.isRepeated() ? "retrying" : "leased";
    }
    if (delivery.gathering()
        || (head.oldestAt() != null && head.oldestAt().isAfter(group.consumers().now()))) {
      return "delayed";
    }
    if (group.consumers().idleSeconds(Instant.EPOCH) >= ABSENT_SECONDS) {
      return "no_consumer";
    }
    return delivery.isRepeated() ? "retrying" : "consuming";
  }

  private static ObjectNode delivery(ObjectNode row, CursorView position) {
    var delivery = position.delivery();
    return row.put("partition", position.partition())
        .put("dueAt", Times.textOrNull(position.oldestAt()))
        .put("leaseExpiresAt", Times.textOrNull(delivery.leaseExpiresAt()))
        .put("attempts", delivery.attempts())
        .put("failures", delivery.failures())
        .put("retryAt", Times.textOrNull(delivery.retryAt()));
  }

  private static String state(GroupView group) {
    if (group.lagSeconds() > LAGGING_SECONDS) {
      return "Lagging";
    }
    return group.consumed() ? "Stable" : "Dead";
  }

  static ArrayNode lagging(List<CursorView> positions) {
    var array = Json.mapper().createArrayNode();
    for (var position : positions) {
      array
          .addObject()
          .put("consumer_group", position.group())
          .put("queue_name", position.queue())
          .put("partition_name", position.partition())
          .put("partition_id", position.partitionId().toString())
          .put("worker_id", worker(position))
          .put("offset_lag", position.lag())
          .put("time_lag_seconds", position.lagSeconds())
          .put("lag_hours", position.lagSeconds() / SECONDS_PER_HOUR)
          .put("oldest_unconsumed_at", Times.textOrNull(position.oldestAt()))
          .putNull("last_consumed_at");
    }
    return array;
  }

  /** A group by queue; its positions are ordered by queue. */
  static ObjectNode detail(List<CursorView> positions) {
    var document = Json.object();
    for (var position : positions) {
      var queue =
          document.get(position.queue()) instanceof ObjectNode known
              ? known
              : document.putObject(position.queue()).put("conflation", position.conflation());
      var partitions =
          queue.get("partitions") instanceof ArrayNode known ? known : queue.putArray("partitions");
      delivery(partitions.addObject(), position)
          .put("workerId", worker(position))
          .putNull("lastConsumedAt")
          .put("totalConsumed", position.completed())
          .put("offsetLag", position.lag())
          .put("timeLagSeconds", position.lagSeconds())
          .put("leaseActive", position.leaseId() != null);
    }
    return document;
  }

  /** Who works on a position is known by its lease. */
  private static String worker(CursorView position) {
    return position.leaseId() == null ? null : position.leaseId().toString();
  }
}
