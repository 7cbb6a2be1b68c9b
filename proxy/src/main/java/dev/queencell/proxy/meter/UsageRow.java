package dev.queencell.proxy.meter;

import java.time.Instant;
import java.util.UUID;

/**
 * The usage of one cluster (a tenant's set of queues) in one minute and one category, such as
 * pushes: its requests, messages and bytes.
 *
 * @param minute the start of the minute
 */
public record UsageRow(
    UUID clusterId,
    Instant minute,
    UsageClass usageClass,
    long requests,
    long messages,
    long bytesIn,
    long bytesOut) {}
