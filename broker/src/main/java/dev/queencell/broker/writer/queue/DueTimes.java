package dev.queencell.broker.writer.queue;

import dev.queencell.broker.storage.Timeline;

/**
 * Maintains {@link Partition#lastDueMicros}, an upper bound of the time at which a partition's last
 * delayed message (job) falls due. It tells without reading messages whether a delay may still be
 * running. Cursors ask that before they count their next message as due, and a new group asks it to
 * find the jobs that it inherits. A bound that is too low hides jobs; a high one costs a look.
 *
 * <p>To survive crashes and moves, the bound is stored in the partition's row. It is rounded up to
 * a minute there, so that messages with equal delays update the row at most once a minute.
 */
public record DueTimes(Partition partition) {
  private static final long SECOND_MICROS = 1_000_000;
  private static final long MINUTE_MICROS = 60 * SECOND_MICROS;

  /** A delay up to this long is not stored, so a load assumes that the newest message has one. */
  private static final int UNSTORED_SECONDS_MAX = 60;

  public void extendLastDue(int delaySeconds, OpenCommit commit) {
    raise(commit.nowMicros(), delaySeconds);
    int minutes = (int) Math.ceilDiv(partition.lastDueMicros, MINUTE_MICROS);
    if (delaySeconds > UNSTORED_SECONDS_MAX && minutes > partition.storedDueMinutes) {
      partition.storedDueMinutes = minutes;
      commit.rows().paging.lastDueMicros.put(partition.id, minutes * MINUTE_MICROS);
    }
  }

  public void loadLastDue(long storedMicros) {
    if (partition.queue.options.delaysMessages()) {
      partition.lastDueMicros = !partition.isLogEmpty() ? storedMicros : 0;
      raise(partition.newestAtMicros, UNSTORED_SECONDS_MAX);
    }
  }

  /** Whether it may have jobs that were still waiting when the queue's last group was deleted. */
  public boolean hasOrphanedJobs(Timeline timeline) {
    long orphanedAt = partition.queue.options.orphanedAtMicros();
    return partition.oldestAtMicros < orphanedAt && isRunningAt(orphanedAt, timeline);
  }

  /**
   * Prepares the bound for the row of a partition that is paged out. Searches for jobs and deferred
   * messages skip rows that have 0, so the bound is cleared only if they would find nothing here.
   */
  public void clearLastDueIfEnded(OpenCommit commit) {
    if (partition.openCount() > 0) {
      // Even without a delay, as for a retry, it must not be 0. The last write serves as a time.
      partition.lastDueMicros = Math.max(partition.lastDueMicros, partition.writtenMicros());
    } else if (!isRunningAt(commit.nowMicros(), commit.timeline())
        && !hasOrphanedJobs(commit.timeline())) {
      partition.lastDueMicros = 0;
    }
  }

  /**
   * Whether a delay may be running at a time. The length of an outage is estimated from the wall
   * clock. If that proves too long, {@code ageFrom} moves the times before it later by the excess,
   * and their delays end later too. The oldest message's shift is used for the whole partition.
   */
  public boolean isRunningAt(long micros, Timeline timeline) {
    long oldest = partition.oldestAtMicros;
    return partition.lastDueMicros != 0
        && !partition.isLogEmpty()
        && micros <= partition.lastDueMicros + timeline.ageFrom(oldest) - oldest;
  }

  /** Adds a second as a margin, in case the message's segment is sealed with a later time. */
  private void raise(long writtenMicros, int delaySeconds) {
    partition.lastDueMicros =
        Math.max(partition.lastDueMicros, writtenMicros + (delaySeconds + 1) * SECOND_MICROS);
  }
}
