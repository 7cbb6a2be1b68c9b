package dev.queencell.client;

import java.util.Map;

/**
 * A queue's backlog for one consumer group: the messages that the group has not completed, by the
 * broker's count.
 *
 * @param pending messages beyond the group's committed offsets
 * @param processing those pending messages that are currently leased
 * @param pendingByPartition per partition name; empty when the broker gives no detail
 */
public record QueueDepth(long pending, long processing, Map<String, Long> pendingByPartition) {}
