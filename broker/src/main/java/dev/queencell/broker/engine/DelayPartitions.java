package dev.queencell.broker.engine;

/**
 * Names the partition for a delayed message of a standard SQS queue. Each length of delay has its
 * own partition, so messages fall due in order, and a waiting message never blocks a due one.
 *
 * <p>A queue that nears its plan's cap on partitions lets similar lengths share the partition of
 * the longest. A message is then never early, and late by less than a sixteenth of its delay.
 */
public final class DelayPartitions {
  /** Begins the name of such a partition, which ends with the delay in seconds. */
  public static final String PREFIX = "delay-";

  /** What a queue keeps free of its cap: 109 shared lengths, 64 for group ids, and the default. */
  public static final int RESERVED = 174;

  private static final int SECONDS_MAX = 900;

  /** Of the lengths between two powers of two, so many have a shared partition. */
  private static final int STEPS = 16;

  private DelayPartitions() {}

  /** The partition of this length alone. */
  public static String exact(int seconds) {
    return PREFIX + seconds;
  }

  /** The partition that a length shares with similar ones; the exact one up to 32 s. */
  public static String shared(int seconds) {
    int step = Math.max(1, Integer.highestOneBit(seconds) / STEPS);
    return exact(Math.min(SECONDS_MAX, Math.ceilDiv(seconds, step) * step));
  }
}
