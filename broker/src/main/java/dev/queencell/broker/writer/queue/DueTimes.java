package dev.queencell.broker.writer.queue;

import dev.queencell.broker.store.Timeline;

/**
 * Maintains {@link Partition#lastDueMicros}, an upper bound of the time at which a partition's last
 * delayed message falls due; 0 without such messages. To survive crashes and moves, it is stored in
 * the partition's row, rounded up to a minute ({@code storedDueMinutes}), so messages with equal
 * delays update the row at most once a minute.
 */
public record DueTimes(Partition partition) {
  private static final long SECOND_MICROS = 1_000_000;
  private static final long MINUTE_MICROS = 60 * SECOND_MICROS;

  /** A delay up to this long writes no row; a load assumes it for the newest message. */
  private static final int UNSTORED_SECONDS_MAX = 60;

  /** Notes a delayed message that the open commit appends. */
  public void add(int delaySeconds, OpenCommit commit) {
    raise(commit.nowMicros(), delaySeconds);
    int minutes = (int) Math.ceilDiv(partition.lastDueMicros, MINUTE_MICROS);
    if (delaySeconds > UNSTORED_SECONDS_MAX && minutes > partition.storedDueMinutes) {
      partition.storedDueMinutes = minutes;
      commit.rows().paging.lastDueMicros.put(partition.id, minutes * MINUTE_MICROS);
    }
  }

  /** Restores an upper bound from the partition's row. */
  public void load(long storedMicros) {
    if (partition.queue.options.delaysMessages()) {
      partition.lastDueMicros = partition.firstOffset < partition.nextOffset ? storedMicros : 0;
      raise(partition.newestAtMicros, UNSTORED_SECONDS_MAX);
    }
  }

  /** Whether a delay was running when the queue's last group was deleted, so jobs await an heir. */
  public boolean hasOrphanedJobs(Timeline timeline) {
    long orphanedAt = partition.queue.options.orphanedAtMicros(); // 0 if nothing is orphaned.
    return partition.oldestAtMicros < orphanedAt && isRunningAt(orphanedAt, timeline);
  }

  /** Before a page-out, forgets the time, unless a seek or an heir can bring back a waiting job. */
  public void forgetIfEnded(OpenCommit commit) {
    if (partition.openCount() > 0) {
      // Partitions with deferred messages are found by an index of this time, so it must not be 0.
      partition.lastDueMicros = Math.max(partition.lastDueMicros, partition.writtenMicros());
    } else if (!isRunningAt(commit.nowMicros(), commit.timeline())
        && !hasOrphanedJobs(commit.timeline())) {
      partition.lastDueMicros = 0;
    }
  }

  /** Whether a delay runs at a time. Allows for outages that a wrong wall clock has overstated. */
  public boolean isRunningAt(long micros, Timeline timeline) {
    long oldest = partition.oldestAtMicros; // ageFrom(oldest) - oldest is the overstated time.
    return partition.lastDueMicros != 0
        && partition.firstOffset < partition.nextOffset
        && micros <= partition.lastDueMicros + timeline.ageFrom(oldest) - oldest;
  }

  /** An added second covers the time until the message's segment is sealed. */
  private void raise(long writtenMicros, int delaySeconds) {
    partition.lastDueMicros =
        Math.max(partition.lastDueMicros, writtenMicros + (delaySeconds + 1) * SECOND_MICROS);
  }
}
