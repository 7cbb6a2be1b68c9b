package dev.queencell.proxy.limit;

import dev.queencell.proxy.body.PushScan.Target;
import java.util.List;

/**
 * The messages that one request wants to store, as far as limits care.
 *
 * @param bytes of all payloads together
 * @param largestIndex of the message with the largest payload
 * @param targets where they go; may be empty when the plan caps neither queues nor partitions
 */
public record Messages(
    long count, long bytes, int largestIndex, long largestBytes, List<Target> targets) {}
