package dev.queencell.broker.engine;

import dev.queencell.broker.storage.Segment;
import java.util.List;
import java.util.Locale;

/**
 * The state of one job (a message, as its sender sees it) for one consumer group. It is derived
 * from the group's cursor and from the dead letters, and never stored.
 *
 * @param attempts of a running or retrying job; null for any other, and in a span
 * @param nextAttemptMicros the broker time from which a scheduled or retrying job is due; else 0
 */
public record JobState(Stage stage, Integer attempts, long nextAttemptMicros) {
  public static final JobState DEAD = new JobState(Stage.DEAD, null, 0);
  public static final JobState IN_LEASED_SPAN = new JobState(Stage.RUNNING, null, 0);
  public static final JobState FINISHED = new JobState(Stage.FINISHED, null, 0);

  /** Where a job stands. Of several groups' stages, the first in this order describes the job. */
  public enum Stage {
    DEAD,
    RETRYING,
    RUNNING,
    SCHEDULED,
    WAITING,
    FINISHED;

    public String wireName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * The offset and times of a stored job.
   *
   * @param createdAtMicros 0 for a dead letter that was stored without that time
   * @param delaySeconds the job's own delay
   */
  public record Stored(long offset, long createdAtMicros, int delaySeconds) {
    /** The job in a segment of one message. */
    public static Stored of(Segment alone) {
      return new Stored(
          alone.base(), alone.createdAtMicros(), alone.frameAt(alone.base()).delaySeconds());
    }
  }

  /**
   * What a group's cursor says of a job.
   *
   * @param state null for an offloaded job, whose state only its row has
   * @param lastError of the job's last failed attempt; null if the writer remembers none
   */
  public record OfGroup(long groupId, String group, JobState state, String lastError) {}

  /**
   * What the writer knows of a job at one moment.
   *
   * @param hasSegment false once retention or a purge has removed the job's segment
   * @param undelivered the job's state for a group that has not reached it
   * @param groups those that read the partition, oldest first
   */
  public record Snapshot(
      long nowMicros, boolean hasSegment, JobState undelivered, List<OfGroup> groups) {}

  /** The state of a job that no consumer of the group has had. */
  public static JobState undelivered(long dueMicros, long nowMicros) {
    return dueMicros > nowMicros
        ? new JobState(Stage.SCHEDULED, null, dueMicros)
        : new JobState(Stage.WAITING, null, 0);
  }

  /**
   * The state of an open message.
   *
   * @param wasDelivered also true for a message that was only postponed, and so has no attempt
   */
  public static JobState open(
      boolean leased, boolean wasDelivered, int attempts, long dueMicros, long nowMicros) {
    if (leased) {
      return new JobState(Stage.RUNNING, attempts, 0);
    }
    return wasDelivered
        ? new JobState(Stage.RETRYING, attempts, Math.max(dueMicros, nowMicros))
        : undelivered(dueMicros, nowMicros);
  }
}
