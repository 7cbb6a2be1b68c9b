package dev.queencell.broker.writer.paging;

import dev.queencell.broker.writer.queue.Partition;

/** What {@link IdlePartitions} knows of a partition, packed into its {@code activityBits}. */
enum Mark {
  /** Some group has yet to complete a pushed message, so the plan's cap counts the partition. */
  HAS_WORK(1),
  /** A recent push keeps the partition in memory. */
  FRESH(2),
  /** A group that pops only a few partitions by name keeps it in memory. */
  RESIDENT(4),
  /** It has had work more than once, so it stays in memory longer. */
  RECURS(8),
  /** Its row says that it has no work, so a load does not count its backlog as work. */
  STORED_IDLE(16),
  /** It is in a list of candidates for a page-out. */
  LISTED(32);

  /** The marks take the low byte, and the count of reviews the high one. */
  private static final int ALL = 0xFF;

  private final int bit;

  Mark(int bit) {
    this.bit = bit;
  }

  boolean isOn(Partition partition) {
    return (partition.activityBits() & bit) != 0;
  }

  /** Sets or clears the mark; returns 1 or -1 if that has changed it, else 0. */
  int set(Partition partition, boolean isOn) {
    int change = Boolean.compare(isOn, isOn(partition));
    partition.setActivityBits((short) (partition.activityBits() + change * bit));
    return change;
  }

  static int idleReviews(Partition partition) {
    return partition.activityBits() >> Byte.SIZE;
  }

  static void setIdleReviews(Partition partition, int reviews) {
    partition.setActivityBits((short) ((reviews << Byte.SIZE) | (partition.activityBits() & ALL)));
  }
}
