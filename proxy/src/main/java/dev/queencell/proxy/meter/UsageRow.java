package dev.queencell.proxy.meter;

import java.time.Instant;
import java.util.UUID;

/**
 * One cluster's usage in one minute and one usage class: its requests, messages and bytes.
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
