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

  private static final double SECONDS_PER_HOUR = 3600.0;

  private GroupDocuments() {}

  static ArrayNode list(List<GroupView> groups) {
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
          .put("subscriptionTimestamp", time(group.subscribedFrom()))
          .put("subscriptionCreatedAt", group.mode() == null ? null : time(group.createdAt()))
          .put("conflation", group.conflation());
    }
    return array;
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
          .put("oldest_unconsumed_at", time(position.oldestAt()))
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
      partitions
          .addObject()
          .put("partition", position.partition())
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

  private static String time(Instant instant) {
    return instant == null ? null : Times.text(instant);
  }
}
