package dev.queencell.broker.engine;

import dev.queencell.broker.storage.Slice;
import java.util.List;
import java.util.UUID;

/**
 * The result of pushing one message.
 *
 * @param messageId of the stored message; for a duplicate that of the original
 * @param transactionId the key that was used; null means the text of {@code messageId}
 * @param failure why a failed item failed; null for any other item
 */
public record PushOutcome(Status status, UUID messageId, Slice transactionId, Failure failure) {
  /** The message id of a duplicate whose original can't be read. */
  public static final UUID UNKNOWN_ID = new UUID(0, 0);

  public static final Failure NOT_COMMITTED =
      new Failure(Cause.NOT_COMMITTED, "not_committed", "not committed");
  public static final Failure IN_DOUBT =
      new Failure(Cause.IN_DOUBT, "in_doubt", "its commit is in doubt");
  public static final Failure REFUSED =
      new Failure(Cause.REFUSED, "database_refused", "refused by the database");
  public static final Failure QUEUE_PAUSED = Failure.refused("queue is paused");
  public static final Failure QUEUE_FULL = Failure.refused("queue is full");
  public static final Failure BACK_PRESSURE =
      new Failure(Cause.BACK_PRESSURE, "queue_full", "queue is full, try again later");
  public static final Failure MEMORY_FULL =
      new Failure(
          Cause.REFUSED,
          "memory_full",
          "the cell has no free memory for new queues, groups or partitions of this cluster;"
              + " existing ones still work");

  /** Classifies the failure of a pushed message. Code decides by this, never by the error text. */
  public enum Cause {
    /** The item was not written because the database is down: it may be pushed again. */
    NOT_COMMITTED,
    /** The item may or may not have been written. */
    IN_DOUBT,
    /** The item was not written because its queue is full and has {@code backPressure}. */
    BACK_PRESSURE,
    /** The item was not written for any other reason; pushing it again at once won't help. */
    REFUSED
  }

  /**
   * Why the push of one message failed.
   *
   * @param code for programs
   * @param text for people; null where there is none
   */
  public record Failure(Cause cause, String code, String text) {
    public static Failure refused(String text) {
      return new Failure(Cause.REFUSED, "refused", text);
    }

    /** The producer has to change the item, or its queue. */
    public static Failure badRequest(String text) {
      return new Failure(Cause.REFUSED, "bad_request", text);
    }
  }

  public PushOutcome(Status status, UUID messageId, Slice transactionId) {
    this(status, messageId, transactionId, null);
  }

  /**
   * Whether a pushed message was stored, was a duplicate, was buffered on this broker's disk until
   * it can be stored, or was refused.
   */
  public enum Status {
    QUEUED,
    DUPLICATE,
    BUFFERED,
    FAILED
  }

  /** An item that was not taken. */
  public static PushOutcome failed(Slice transactionId, Failure failure) {
    return new PushOutcome(Status.FAILED, UNKNOWN_ID, transactionId, failure);
  }

  public static List<PushOutcome> allFailed(List<PushItem> items, Failure failure) {
    return items.stream().map(item -> failed(item.transactionId(), failure)).toList();
  }

  public boolean failedFor(Cause cause) {
    return failure != null && failure.cause() == cause;
  }
}
