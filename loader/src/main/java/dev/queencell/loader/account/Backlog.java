package dev.queencell.loader.account;

import java.util.Map;

/**
 * The number of one tenant's messages that are still queued at the end of a run, by the broker's
 * own count.
 *
 * @param known false when the broker could not be queried: then nothing counts as queued
 * @param total messages
 * @param byPartition per partition index; empty when the broker gives only a total
 */
public record Backlog(boolean known, long total, Map<Integer, Long> byPartition) {
  /** The broker could not be queried. */
  public static final Backlog UNKNOWN = new Backlog(false, 0, Map.of());

  /** The most that can be queued in this partition. */
  long pending(int partition) {
    return byPartition.isEmpty() ? total : byPartition.getOrDefault(partition, 0L);
  }
}
