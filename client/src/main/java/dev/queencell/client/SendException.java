package dev.queencell.client;

import dev.queencell.client.internal.http.Refusals;
import java.io.Serial;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reports that a producer or a client has given up sending a message. The cause, if any, is the
 * failed request, or the failure of an earlier message of the partition.
 */
public final class SendException extends QueenClientException {
  @Serial private static final long serialVersionUID = 1;

  /** The reasons why a producer gives up sending a message. */
  public enum Reason {
    /** The server refused the message for what it is, such as its size or a name in it. */
    INVALID,
    /** The server refused the message for the state of its queue, its key or its tenant. */
    REFUSED,
    /** The delivery timeout passed. */
    TIMED_OUT,
    /** Another message of the partition failed, and the partition has not been resumed. */
    PARTITION_HALTED,
    /** The client could not go on, for example because the transport was closed. */
    ABORTED
  }

  private final Reason reason;
  private final String transactionId;
  private final boolean outcomeUnknown;
  private transient List<NewMessage> unsent;

  SendException(
      Reason reason, String text, Throwable cause, String transactionId, boolean outcomeUnknown) {
    super(cause == null ? text : text + ": " + cause.getMessage(), cause);
    this.reason = reason;
    this.transactionId = transactionId;
    this.outcomeUnknown = outcomeUnknown;
  }

  /** Wraps the failure of any sender. */
  SendException(String text, RuntimeException cause, String transactionId) {
    this(
        Refusals.reasonOf(cause),
        text,
        cause,
        transactionId,
        !(cause instanceof QueenClientException known) || known.outcomeUnknown());
  }

  /** The failure of sends that have waited for the commit of the application's transaction. */
  public static SendException afterCommit(RuntimeException cause, List<NewMessage> unsent) {
    var text =
        "the transaction has committed, but " + unsent.size() + " of its messages are unsent";
    return new SendException(text, cause, unsent.getFirst().transactionId).leaving(unsent);
  }

  public Reason reason() {
    return reason;
  }

  /** The id with which to send the message again; null when it was never sent and had none. */
  public @Nullable String transactionId() {
    return transactionId;
  }

  /** Whether one of the attempts may have stored the message. */
  @Override
  public boolean outcomeUnknown() {
    return outcomeUnknown;
  }

  /**
   * The messages of a {@link Sender#sendAll} or of a committed transaction that are not confirmed,
   * in their order; empty for any other send. They have transaction ids, so sending them again
   * stores none twice.
   */
  public List<NewMessage> unsent() {
    return unsent == null ? List.of() : unsent;
  }

  SendException leaving(List<NewMessage> messages) {
    unsent = List.copyOf(messages);
    return this;
  }
}
