package dev.queencell.client;

import com.fasterxml.jackson.annotation.JsonAlias;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What has become of a job. {@link State#FINISHED} does not prove success: only a stored result
 * does.
 *
 * @param attempts of a running or retrying job; null in a {@code span} queue
 * @param nextAttemptAt from when a scheduled or retrying job is due
 * @param group the consumer group that this state describes; null if no group reads the job, or the
 *     API key may not see it
 * @param error why a dead job failed; null for a key with grants, or with only the scope {@code
 *     produce}
 * @param complete false if the state is unknown because the search ended at its bound; see {@link
 *     JobQuery#sentAt}
 */
public record JobState(
    State state,
    @Nullable Integer attempts,
    @Nullable Instant nextAttemptAt,
    @Nullable Instant createdAt,
    @JsonAlias("consumerGroup") @Nullable String group,
    @Nullable String partitionId,
    @Nullable Long offset,
    @Nullable String error,
    @Nullable String deadLetterId,
    boolean complete) {

  /** Where a job stands. */
  public enum State {
    /** The job's own delay, or its queue's, is running. */
    SCHEDULED,
    /** The job is due, and has not been delivered. */
    WAITING,
    /** A consumer or a target holds the job's lease. */
    RUNNING,
    /** The job was delivered, and will be again. */
    RETRYING,
    /** The job is a dead letter of the group. */
    DEAD,
    /** The group is done with the job, which is not a dead letter now. */
    FINISHED,
    /**
     * The job is not stored: it was never sent, is still a timer or in the spool, or is removed.
     */
    UNKNOWN
  }

  /** A state without any detail, such as a test's fake returns. */
  public static JobState of(State state) {
    return new JobState(state, null, null, null, null, null, null, null, null, true);
  }
}
