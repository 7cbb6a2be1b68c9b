package dev.queencell.broker.writer.queue;

/**
 * Tracks which of a queue's partitions are in use, from the events reported here. This serves to
 * enforce the plan's cap on partitions with work, and to choose those that leave memory, since a
 * queue may have millions. {@code IdlePartitions} implements it.
 *
 * <p>A partition <em>has work</em> from a new message until every group that reads it has completed
 * all its messages. Otherwise it is <em>idle</em>, even if a later seek or subscription gives it a
 * backlog. For {@link #isCrowded}, one that may leave memory despite its work is idle too.
 */
public interface Activity {
  /** The number of partitions that have work, in memory or not. */
  int withWork();

  int withWorkInMemory();

  boolean hasWork(Partition partition);

  /** Takes a new partition, which begins as idle. */
  void add(Partition partition);

  /**
   * Takes a loaded partition, which is idle if it still ends at the stored {@code idleOffset}, and
   * else has work until {@link #recheckWork} finds all its messages completed.
   */
  void load(Partition partition, long idleOffset);

  /** Notes that all partitions of a loaded queue are there. */
  void loaded();

  void noteNewWork(Partition partition);

  /** Notes that a partition is about to get a requeued message, which leaves it idle if it is. */
  void requeued(Partition partition);

  /** Checks whether a partition's work has ended, after a change of its cursors or messages. */
  void recheckWork(Partition partition);

  /** Checks the same for all partitions, since they have lost a reader. */
  void groupRemoved();

  void remove(Partition partition);

  /** Notes that the queue is deleted or unloaded. */
  void release();

  /**
   * Stores that a partition is idle although it has a backlog, as after a seek back. A load would
   * otherwise take that backlog for work, and count the partition against the plan's cap.
   */
  void storeIfIdleWithBacklog(Partition partition);

  /** Does {@code storeIfIdleWithBacklog} for all partitions in memory, some with each commit. */
  void storeAllIdleWithBacklog();

  /** Asks that the reads and evictions that are due for the queue run before the commit closes. */
  void wakePager();

  /** Whether far too many are idle in memory; then even those that await a retry may leave. */
  boolean isCrowded();

  /** The same, but while memory allows, it ignores those that are likely to get work again. */
  boolean isOverfull();

  /** Whether a partition may keep a long-delayed message in memory, which pins it there. */
  boolean hasRoomFor(Partition partition);

  /** Whether a group (null if new) gets no more leases, as they pin too many partitions. */
  boolean hasTooManyLeases(Group group);

  /** Whether a <em>walk</em> (a backfill or requeue, over many commits) visits the partitions. */
  boolean hasWalkUnderWay();

  /** Makes the walks skip the partitions that they have not begun. */
  void cancelWalks();
}
