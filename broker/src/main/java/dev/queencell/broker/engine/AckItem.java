package dev.queencell.broker.engine;

import dev.queencell.api.targets.TargetCall;
import dev.queencell.broker.storage.Slice;

/**
 * A consumer's acknowledgement of one message, as completed or failed.
 *
 * @param partitionId as the client sent it, any text
 * @param leaseId as the client sent it; null or empty: without a lease
 * @param error the reason of a failure, or null
 * @param retriesPerMessage the failures of the messages that the same call completes do not count
 *     against this one
 * @param offset distinguishes uncompleted messages with the same transaction id; -1 for none
 * @param retryDelayMs replaces the queue's backoff after this failure; -1 for none. For a
 *     postponement it is the wait, and is raised to {@link #POSTPONE_MS_MIN}
 * @param call the outcome of the message's delivery to its queue's target; null from a consumer
 */
public record AckItem(
    Slice transactionId,
    String partitionId,
    AckStatus status,
    String leaseId,
    String error,
    boolean retriesPerMessage,
    long offset,
    int retryDelayMs,
    TargetCall call) {
  /**
   * A postponement costs no retry, so only its wait keeps a message from circling at full speed.
   */
  public static final int POSTPONE_MS_MIN = 1_000;

  public AckItem {
    if (status == AckStatus.POSTPONE) {
      retryDelayMs = Math.max(retryDelayMs, POSTPONE_MS_MIN);
    }
  }

  /** The same acknowledgement from the deliverer, which judges each message by its own call. */
  public AckItem after(TargetCall ended) {
    return new AckItem(
        transactionId, partitionId, status, leaseId, error, true, offset, retryDelayMs, ended);
  }

  /** How long the message waits after this failure, given the backoff of its queue. */
  public long backoffMs(long ofQueueMs) {
    return retryDelayMs < 0 ? ofQueueMs : retryDelayMs;
  }
}
