package dev.queencell.broker.writer.ack;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.rule.AckRules.AckVerdict;
import dev.queencell.broker.writer.queue.GroupCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The acknowledgements of one request that name the same partition and consumer group, and the
 * state of their decision. An {@code AckCommand} has one batch, and a transaction one for each
 * cursor. The command has {@link Acknowledgements} prepare a batch, which changes nothing, and then
 * applies it.
 */
public final class AckBatch {
  public static final String RETRIES_EXHAUSTED = "Retries exhausted";

  /** The outcome of preparing a batch. */
  public enum Step {
    READY,
    REFUSED,
    /** An id is in no lease, and must be looked for in the segments. */
    SEARCH,
    /** A read is under way, after which the command is processed again. */
    READING
  }

  /**
   * Says under which lease an acknowledgement is valid. One that names a lease needs that lease.
   * One that names none needs none, unless its transaction names leases elsewhere.
   *
   * @param id the lease that the acknowledgement names; if it is null, the other two apply
   * @param accepted if the transaction has {@code requiredLeases}: those and the leases that its
   *     items name. The message must be under one of them. Otherwise empty, which accepts any
   * @param holderCounts the transaction names some lease, required or not. So while anyone has an
   *     unexpired lease on a span cursor, messages beyond its range are refused
   */
  public record LeaseRule(UUID id, Set<UUID> accepted, boolean holderCounts) {
    static final LeaseRule NONE = new LeaseRule(null, Set.of(), false);

    /** The rule for a lease id as a client has sent it; null or empty names no lease. */
    public static LeaseRule of(String text) {
      return text == null || text.isEmpty() ? NONE : new LeaseRule(leaseId(text), Set.of(), false);
    }

    /** Whether a span's items are refused, given its unexpired lease's id (null if it has none). */
    public boolean refuses(UUID live) {
      if (id != null) {
        return live == null || !live.equals(id);
      }
      return !accepted.isEmpty() && (live == null || !accepted.contains(live));
    }

    /** Whether a message beyond the leased range is refused, rather than acknowledged. */
    public boolean limits(UUID live) {
      return id != null || !accepted.isEmpty() || (holderCounts && live != null);
    }
  }

  public final List<AckItem> items;

  /** For each item, the hash of the id that its message was pushed with. */
  public final TransactionKey[] keys;

  /** The rule of the items that name no lease; its {@code id} is always null. */
  public final LeaseRule unnamed;

  /** Tells whether the request fails all messages of a pop, which then need not cost a retry. */
  public final FailedBatches failedBatches;

  /** Whether the batch is part of a transaction; {@code LateAcks} tells why that matters. */
  public final boolean inTransaction;

  String refusal; // The error for all items of a batch that is Step.REFUSED.

  /** The decision on a batch that is {@link Step#READY}. */
  Acks acks;

  /** Not final: {@link AckCommand} translates an id from before the tenant moved here. */
  PartitionId partitionId;

  final String groupName;
  final Grants grants; // Which queues, partitions and groups the caller may use.

  /** The group's cursor in the partition; null until {@link Acknowledgements} has found it. */
  GroupCursor cursor;

  /** The keys whose offsets must be searched for in the segments, for {@link Step#SEARCH}. */
  public final List<TransactionKey> missing = new ArrayList<>(0);

  /** What a search in the segments has found; null before. */
  AckLookup lookedUp;

  public AckBatch(
      PartitionId partitionId,
      String groupName,
      Grants grants,
      LeaseRule unnamed,
      List<AckItem> items,
      FailedBatches failedBatches,
      boolean inTransaction) {
    this.inTransaction = inTransaction;
    this.failedBatches = failedBatches;
    this.partitionId = partitionId;
    this.groupName = groupName;
    this.grants = grants;
    this.unnamed = unnamed;
    this.items = items;
    this.keys = new TransactionKey[items.size()];
    Arrays.setAll(keys, i -> TransactionKey.of(items.get(i).transactionId()));
  }

  /** Whether a batch that is {@link Step#READY} completes a message that is leased now. */
  public boolean completesLeased() {
    return IntStream.range(0, items.size())
        .anyMatch(i -> items.get(i).status() == AckStatus.COMPLETED && acks.isLeased(i));
  }

  public Step refused(String error) {
    refusal = error;
    return Step.REFUSED;
  }

  public static AckOutcome outcome(
      AckVerdict verdict, boolean leaseReleased, boolean deadLettered) {
    // The arguments are: success, error, leaseReleased, deadLettered, and "nothing has changed".
    // BEHIND_FAILURE and CONTRADICTED mean that another item fails an earlier or the same message.
    // That item may have released the lease, so these two report it although they are errors.
    return switch (verdict) {
      case DONE -> new AckOutcome(true, null, leaseReleased, deadLettered, false);
      case DONE_BEFORE, REPEATED -> new AckOutcome(true, null, leaseReleased, false, true);
      case TOO_LATE -> AckOutcome.refused(AckOutcome.ALREADY_COMMITTED);
      case BEHIND_FAILURE ->
          new AckOutcome(false, AckOutcome.BEHIND_FAILURE, leaseReleased, false, false);
      case CONTRADICTED ->
          new AckOutcome(false, AckOutcome.CONTRADICTED, leaseReleased, false, false);
      case NOT_HELD -> AckOutcome.refused(AckOutcome.LEASE_INVALID);
      case NOT_FILED -> AckOutcome.refused(AckOutcome.DLQ_REJECTED);
      case UNKNOWN, BEYOND_LEASE -> AckOutcome.refused(AckOutcome.UNRESOLVABLE);
    };
  }

  /** Parses a client's lease id; a text that is no UUID gives an id that no lease has. */
  public static UUID leaseId(String text) {
    try {
      return UUID.fromString(text);
    } catch (IllegalArgumentException e) {
      return new UUID(0, 0);
    }
  }

  public String refusal() {
    return refusal;
  }

  public Acks acks() {
    return acks;
  }

  public PartitionId partitionId() {
    return partitionId;
  }

  public GroupCursor cursor() {
    return cursor;
  }

  public AckLookup lookedUp() {
    return lookedUp;
  }
}
