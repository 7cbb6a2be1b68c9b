package dev.queencell.broker.engine;

import dev.queencell.api.grant.Grants;
import java.util.List;
import java.util.UUID;

/**
 * The requests and outcomes of transactions: messages and acknowledgements of any number of queues
 * that happen together or not at all.
 */
public interface Transactions {

  /** Text of a transaction whose rows PostgreSQL does not take. */
  String REFUSED = "the database has refused the commit; transaction rolled back";

  /** One operation of a transaction. */
  sealed interface Operation {}

  /**
   * A transaction's operation that appends a message.
   *
   * @param traceId stored with it; null for none
   * @param wasEncrypted the message was stored encrypted before, and stays so in any queue
   * @param skipDuplicate if the message is stored already, it is left out; else that rolls back
   */
  record Push(PushItem item, UUID traceId, boolean wasEncrypted, boolean skipDuplicate)
      implements Operation {
    public Push withTag(PushTag tag) {
      return new Push(item.withTag(tag), traceId, wasEncrypted, skipDuplicate);
    }
  }

  /** A transaction's operation that acknowledges a message for a consumer group. */
  record Ack(String group, AckItem item) implements Operation {}

  /**
   * The operations of one transaction.
   *
   * @param operations at most {@link Limits#TRANSACTION_OPERATIONS_MAX}
   * @param requiredLeases lease ids as the client sent them: acknowledgements without an id of
   *     their own need one of these; empty for any
   * @param grants limit the partitions that acknowledgements find
   */
  record Request(
      UUID tenant,
      List<Operation> operations,
      List<String> requiredLeases,
      QueueCaps caps,
      Grants grants) {
    /** A transaction that may use every queue. */
    public Request(
        UUID tenant, List<Operation> operations, List<String> requiredLeases, QueueCaps caps) {
      this(tenant, operations, requiredLeases, caps, Grants.ALL);
    }
  }

  /** Why a transaction was rolled back. */
  enum Reason {
    DUPLICATE,
    ACK_REJECTED,
    /** Its sender has to change one of its messages, or that message's queue. */
    BAD_REQUEST,
    DB_ERROR,
    /** Pushes to one of its queues are paused. */
    QUEUE_PAUSED,
    /** A participant has refused the transaction; the participant holds the reason. */
    PARTICIPANT
  }

  /**
   * The result of one operation of a transaction.
   *
   * @param messageId of a push: the stored message's, or that of the transaction's earlier one with
   *     the same key; {@link PushOutcome#UNKNOWN_ID} if it was stored before the transaction
   * @param duplicate a push that was left out, since an earlier message has its key
   * @param error of an acknowledgement that did nothing, else null
   * @param deadLettered the acknowledgement's message became a dead letter
   * @param offset of a push's message; -1 for an acknowledgement
   */
  record Result(
      boolean success,
      UUID messageId,
      boolean duplicate,
      String error,
      boolean deadLettered,
      long offset) {}

  /**
   * The outcome of a whole transaction.
   *
   * @param reason null when the transaction has committed
   * @param error text for people beside a reason
   * @param failedIndex the operation that was the reason; -1 for none of them
   * @param results one per operation, in order; beside a reason empty, or the operation that was
   *     the reason
   * @param code the machine-readable reason of a rejected acknowledgement; null for most refusals
   */
  record Outcome(Reason reason, String error, int failedIndex, List<Result> results, String code) {

    public static Outcome done(List<Result> results) {
      return new Outcome(null, null, -1, results, null);
    }

    public static Outcome refused(Reason reason, String error) {
      return new Outcome(reason, error, -1, List.of(), null);
    }
  }
}
