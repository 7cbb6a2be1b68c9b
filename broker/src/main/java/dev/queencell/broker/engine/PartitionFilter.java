package dev.queencell.broker.engine;

/**
 * Which of a queue's partitions a response lists.
 *
 * @param name only this partition; null for any
 * @param limit only so many: the largest backlogs first, then those written last; 0 for all, by
 *     name
 */
public record PartitionFilter(String name, int limit) {
  public static final PartitionFilter ALL = new PartitionFilter(null, 0);
  public static final int LIMIT_MAX = 250;
}
