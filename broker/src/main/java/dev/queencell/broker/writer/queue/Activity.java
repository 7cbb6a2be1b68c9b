package dev.queencell.broker.writer.queue;

/**
 * Follows which of a queue's partitions are in use, so that its implementation, {@code
 * IdlePartitions}, can choose those that leave memory. The queue only reports each event here.
 *
 * <p>A partition <em>has work</em>, and counts against a plan's cap, from a new message until every
 * group that reads it has completed all its messages. A later seek or subscription does not change
 * that. Without work it is <em>idle</em>.
 */
public interface Activity {
  /** The partitions that have work, in memory or not; the tenant's plan limits their number. */
  int withWork();

  int withWorkInMemory();

  boolean hasWork(Partition partition);

  /** Takes a new partition, which begins as idle. */
  void add(Partition partition);

  /**
   * Takes a loaded partition. It is idle if it still ends at {@code idleOffset}, which {@link
   * #storeIfIdleWithBacklog} has stored; else it has work until it is found finished.
   */
  void load(Partition partition, long idleOffset);

  /** Notes that all partitions of a loaded queue are there. */
  void loaded();

  /** Notes that a partition is about to get a message. */
  void appended(Partition partition);

  /** Notes that a partition is about to get a requeued message, which leaves it idle if it is. */
  void requeued(Partition partition);

  /** Reclassifies a partition after a change of its cursors or messages. */
  void follow(Partition partition);

  /** Reclassifies all partitions, since they have lost a reader. */
  void groupRemoved();

  /** Forgets a partition that has left its queue. */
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
  void review();

  /** Whether the queue has more idle partitions in memory than it is granted. */
  boolean isCrowded();

  /** Like {@link #isCrowded}, but may leave out the partitions expected to get work again. */
  boolean isOverfull();

  /** Whether a partition may take state that will keep it in memory for long. */
  boolean hasRoomFor(Partition partition);

  /** Whether leases keep too many partitions in memory for a group (null if new) to get more. */
  boolean hasTooManyLeases(Group group);

  /** Whether a <em>walk</em>, a task of several commits, is going through the partitions. */
  boolean isWalked();

  /** Makes the walks skip the partitions that they have not begun. */
  void cancelWalks();
}
