package dev.queencell.client;

import java.util.Map;

/**
 * The messages that a group has not completed, by the broker's count.
 *
 * @param pending messages above the group's cursors
 * @param processing those of them that live leases cover
 * @param pendingByPartition per partition name; empty when the broker gives no detail
 */
public record QueueDepth(long pending, long processing, Map<String, Long> pendingByPartition) {}
