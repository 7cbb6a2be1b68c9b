package dev.queencell.broker.writer;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.rule.AckRules.Verdict;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * Acknowledgements that name the same partition and group. They are decided together by their
 * cursor's {@link Acks}, first without changing anything, then applied. An id that the cursor does
 * not know is looked for in recent segments, beside the writer; {@link #prepare} is then called
 * anew, against whatever is true by then. Used by the writer's thread.
 */
final class AckBatch {
  static final String RETRIES_EXHAUSTED = "Retries exhausted";

  /** How far {@link #prepare} has come. */
  enum Step {
    READY,
    REFUSED,
    /** Something is being read; the work that asked is processed anew when it is there. */
    READING
  }

  /**
   * Which lease must be held.
   *
   * @param id that of the acknowledgements; null when they name none
   * @param accepted without an id of their own: one of these must be the holder's; empty for any
   * @param holderCounts without an id of their own: whoever holds the span limits what they reach
   */
  record LeaseRule(UUID id, Set<UUID> accepted, boolean holderCounts) {
    static final LeaseRule NONE = new LeaseRule(null, Set.of(), false);

    /** The rule of an acknowledgement by itself; an empty text is no lease. */
    static LeaseRule of(String text) {
      return text == null || text.isEmpty() ? NONE : new LeaseRule(leaseId(text), Set.of(), false);
    }

    boolean refuses(Lease live) {
      if (id != null) {
        return live == null || !live.id.equals(id);
      }
      return !accepted.isEmpty() && (live == null || !accepted.contains(live.id));
    }

    boolean limits(Lease live) {
      return id != null || !accepted.isEmpty() || (holderCounts && live != null);
    }
  }

  final List<AckItem> items;
  final TransactionKey[] keys;

  /** The rule of the items that name no lease. */
  final LeaseRule unnamed;

  final FailedBatches failedBatches;

  /** The acknowledgements are part of a transaction; set before the first {@link #prepare}. */
  boolean inTransaction;

  /** Why all of it was refused; after such a {@link #prepare}. */
  String refusal;

  /** The decision; after a {@link #prepare} that was ready. */
  Acks acks;

  private final UUID tenant;
  private final PartitionId partitionId;
  private final String groupName;
  private GroupCursor cursor;
  private AckLookup lookedUp;

  AckBatch(
      UUID tenant,
      PartitionId partitionId,
      String groupName,
      LeaseRule unnamed,
      List<AckItem> items,
      FailedBatches failedBatches) {
    this.tenant = tenant;
    this.failedBatches = failedBatches;
    this.partitionId = partitionId;
    this.groupName = groupName;
    this.unnamed = unnamed;
    this.items = items;
    this.keys = new TransactionKey[items.size()];
    Arrays.setAll(keys, i -> TransactionKey.of(items.get(i).transactionId()));
  }

  /** Decides and changes nothing. */
  Step prepare(Writer writer, WriterWork<?> waiter) {
    var partition = writer.directory.find(tenant, partitionId);
    if (partition == null) {
      return refused(AckOutcome.NOT_OWNED);
    }
    var group = partition.queue.groups.get(groupName);
    var found = group == null ? null : partition.cursor(group);
    if (found == null) {
      return refused(AckOutcome.CONSUMER_NOT_FOUND);
    }
    if (!Objects.equals(found, cursor)) {
      cursor = found;
      acks = Acks.of(found, this);
      lookedUp = null;
    } else if (lookedUp != null && cursor.passed() < lookedUp.committed) {
      // The cursor was moved back: what was below it may be above now.
      lookedUp = null;
    }
    return acks.prepare(writer, waiter);
  }

  Step refused(String error) {
    refusal = error;
    return Step.REFUSED;
  }

  /** The queue that the partition's id names, if it is this tenant's; or null. */
  Queue queue(Writer writer) {
    return writer.queues.find(tenant, partitionId.queue());
  }

  /** What {@link #lookUp} has found; null before. */
  AckLookup lookedUp() {
    return lookedUp;
  }

  /** Holds the work while the segments are searched for all keys. */
  void lookUp(Writer writer, WriterWork<?> waiter) {
    var lookup = new AckLookup(cursor, Arrays.asList(keys));
    long keptMicros = cursor.partition.queue.retention.hashSeconds() * 1_000_000L;
    long sinceMicros = writer.commit.createdAtMicros() - keptMicros;
    writer.hold(waiter);
    search(writer, waiter, lookup, sinceMicros);
  }

  /** Other reads take their turns between the steps. A search ends with its request's time. */
  private void search(Writer writer, WriterWork<?> waiter, AckLookup lookup, long sinceMicros) {
    writer.reader.read(
        tenant,
        reader -> lookup.step(reader, sinceMicros),
        over -> {
          if (over) {
            lookedUp = lookup;
            writer.resume(waiter);
          } else if (waiter.future.isDone()) {
            writer.abandon(waiter);
          } else {
            search(writer, waiter, lookup, sinceMicros);
          }
        });
  }

  static AckOutcome outcome(Verdict verdict, boolean leaseReleased, boolean deadLettered) {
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

  /** A lease id as a client sent it; what is no UUID is held by nobody. */
  static UUID leaseId(String text) {
    try {
      return UUID.fromString(text);
    } catch (IllegalArgumentException e) {
      return new UUID(0, 0);
    }
  }
}
