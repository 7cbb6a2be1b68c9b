package dev.queencell.client;

import java.util.HashMap;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * A queue's backlog for one consumer group: the messages that the group has not completed, by the
 * broker's count.
 *
 * @param pending messages beyond the group's committed offsets
 * @param processing those pending messages that are currently leased
 * @param pendingByPartition per partition name; empty when the broker gives no detail
 */
public record QueueDepth(long pending, long processing, Map<String, Long> pendingByPartition) {
  static QueueDepth of(JsonNode node) {
    var byPartition = new HashMap<String, Long>();
    for (var row : node.path("partitions")) {
      byPartition.put(row.path("partition").asString(""), row.path("pending").asLong(0));
    }
    return new QueueDepth(
        node.path("pending").asLong(0), node.path("processing").asLong(0), byPartition);
  }
}
