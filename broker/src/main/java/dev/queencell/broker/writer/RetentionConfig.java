package dev.queencell.broker.writer;

/**
 * Configures the background deletion of old messages, empty partitions and clients' trace events.
 *
 * @param intervalMs between two checks for expired data
 * @param batchSize rows that one statement deletes or moves at most
 * @param partitionCleanupDays an unused, empty partition is deleted after this many days
 * @param traceDays a trace is deleted after this many days; 0: never
 */
public record RetentionConfig(
    long intervalMs, int batchSize, int partitionCleanupDays, int traceDays) {
  public static final RetentionConfig DEFAULTS = new RetentionConfig(5_000, 1_000, 30, 30);
}
