package dev.queencell.broker.writer;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PopResult.Run;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.rule.AckRules;
import dev.queencell.broker.rule.AckRules.Verdict;
import dev.queencell.broker.store.QueueCount;
import dev.queencell.broker.store.Segment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * Acknowledgements that name the same partition, group and lease: they are resolved and decided
 * together, first without changing anything, then applied.
 *
 * <p>Resolving an id: the lease in memory knows the offsets of its messages, that is the normal
 * path. After a restart the lease has only its span, and the keys are read back first. An id that
 * no live lease covers is looked for in recent segments. These reads happen beside the writer;
 * {@link #prepare} is then called anew, against whatever is true by then. Used by the writer's
 * thread.
 */
final class AckGroup {
  private static final String RETRIES_EXHAUSTED = "Retries exhausted";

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
    private static final LeaseRule NONE = new LeaseRule(null, Set.of(), false);

    /** The rule of an acknowledgement by itself; an empty text is no lease. */
    static LeaseRule of(String text) {
      return text == null || text.isEmpty() ? NONE : new LeaseRule(leaseId(text), Set.of(), false);
    }

    private boolean refuses(Lease live) {
      if (id != null) {
        return live == null || !live.id.equals(id);
      }
      return !accepted.isEmpty() && (live == null || !accepted.contains(live.id));
    }

    private boolean limits(Lease live) {
      return id != null || !accepted.isEmpty() || (holderCounts && live != null);
    }
  }

  final List<AckItem> items;
  private final UUID tenant;
  private final PartitionId partitionId;
  private final String groupName;
  private final LeaseRule rule;
  private final TransactionKey[] keys;
  private final AckStatus[] statuses;

  // What the reads brought.
  private AckLookup lookedUp;
  private final DeadLetterFiling poison = new DeadLetterFiling();

  // What was decided last.
  private GroupCursor cursor;
  private boolean leased;
  private final long[] offsets;
  private AckRules.Decision decision;

  /** Why all of it was refused; after such a {@link #prepare}. */
  String refusal;

  AckGroup(
      UUID tenant, PartitionId partitionId, String groupName, LeaseRule rule, List<AckItem> items) {
    this.tenant = tenant;
    this.partitionId = partitionId;
    this.groupName = groupName;
    this.rule = rule;
    this.items = items;
    this.keys = new TransactionKey[items.size()];
    this.offsets = new long[keys.length];
    this.statuses = new AckStatus[keys.length];
    for (int i = 0; i < keys.length; i++) {
      statuses[i] = items.get(i).status();
      keys[i] = TransactionKey.of(items.get(i).transactionId());
    }
  }

  /** Decides and changes nothing. */
  Step prepare(Writer writer, WriterWork<?> waiter) {
    var partition = writer.directory.find(tenant, partitionId);
    if (partition == null) {
      return refused(AckOutcome.NOT_OWNED);
    }
    var group = partition.queue.groups.get(groupName);
    cursor = group == null ? null : partition.cursor(group);
    if (cursor == null) {
      return refused(AckOutcome.CONSUMER_NOT_FOUND);
    }
    var lease = cursor.lease;
    var live = lease != null && lease.isLive(writer.clock.nanoTime()) ? lease : null;
    if (rule.refuses(live)) {
      return refused(AckOutcome.LEASE_INVALID);
    }
    leased = rule.limits(live);
    if (lease != null && !lease.hasKeys()) {
      readKeys(writer, cursor, waiter);
      return Step.READING;
    }
    if (lookedUp != null && cursor.committed < lookedUp.committed) {
      // The cursor was moved back: what was below it may be above now.
      lookedUp = null;
    }
    if (!resolve() && lookedUp == null) {
      lookUp(writer, waiter);
      return Step.READING;
    }
    return decide(writer, waiter);
  }

  private Step refused(String error) {
    refusal = error;
    return Step.REFUSED;
  }

  /** The queue that the partition's id names, if it is this tenant's; or null. */
  Queue queue(Writer writer) {
    return writer.queues.find(tenant, partitionId.queue());
  }

  /** Whether the failures so far were those of a message that this call completes. */
  private boolean countsAnew() {
    boolean completes = false;
    for (int i = 0; cursor.retries > 0 && i < offsets.length; i++) {
      if (statuses[i] != AckStatus.COMPLETED) {
        return completes && items.get(i).retriesPerMessage() && offsets[i] > offsets[0];
      }
      completes |= i == 0 && offsets[i] > cursor.committed;
    }
    return false;
  }

  /** Finds the offsets of the items; false when one is unknown. */
  private boolean resolve() {
    boolean all = true;
    boolean ascending = true;
    var lease = cursor.lease;
    for (int i = 0; i < keys.length; i++) {
      offsets[i] = lease == null ? AckRules.UNKNOWN : lease.find(keys[i], cursor.committed);
      if (offsets[i] < 0 && lookedUp != null) {
        offsets[i] = lookedUp.resolve(keys[i], cursor.committed, leased);
      }
      all &= offsets[i] != AckRules.UNKNOWN;
      ascending &= i == 0 || offsets[i] > offsets[i - 1];
    }
    if (!ascending) {
      resolveRepeatedIds();
    }
    return all;
  }

  /** Gives the n-th acknowledgement of an id the n-th message with that id. */
  private void resolveRepeatedIds() {
    var places = new HashMap<TransactionKey, List<Integer>>();
    for (int i = 0; i < keys.length; i++) {
      if (offsets[i] >= 0) {
        places.computeIfAbsent(keys[i], key -> new ArrayList<>(1)).add(i);
      }
    }
    places.values().removeIf(ofKey -> ofKey.size() == 1);
    if (places.isEmpty()) {
      return;
    }
    Map<TransactionKey, List<Long>> inLease =
        cursor.lease == null ? Map.of() : cursor.lease.offsetsOf(places.keySet());
    places.forEach(
        (key, ofKey) -> {
          var messages = inLease.getOrDefault(key, List.of());
          if (!messages.contains(offsets[ofKey.getFirst()])) {
            messages = lookedUp.offsetsAbove(key);
          }
          var paired = AckRules.pair(ofKey.size(), messages, cursor.committed);
          for (int i = 0; i < paired.length; i++) {
            offsets[ofKey.get(i)] = paired[i];
          }
        });
  }

  /** Reads the keys of a lease that was loaded without them. */
  static void readKeys(Writer writer, GroupCursor cursor, WriterWork<?> waiter) {
    var lease = cursor.lease;
    var partition = cursor.partition;
    // A conflating lease was given for its last message alone.
    long committed = cursor.group.conflation ? lease.end - 1 : cursor.committed;
    writer.hold(waiter);
    writer.reader.span(
        partition,
        committed,
        lease.end,
        segments -> {
          if (!lease.hasKeys()) {
            lease.index(segments.stream().map(s -> run(s, committed + 1, lease.end)).toList());
          }
          writer.resume(waiter);
        });
  }

  private static Run run(Segment segment, long from, long last) {
    int skip = (int) Math.max(0, from - segment.base());
    int count = (int) Math.min(segment.count(), last + 1 - segment.base()) - skip;
    return Run.of(segment, skip, Math.max(0, count));
  }

  private void lookUp(Writer writer, WriterWork<?> waiter) {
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

  private Step decide(Writer writer, WriterWork<?> waiter) {
    var options = cursor.partition.queue.options;
    var lease = cursor.lease;
    decision =
        AckRules.decide(
            new AckRules.Before(
                cursor.committed,
                lease != null,
                lease == null ? -1 : lease.end,
                countsAnew() ? 0 : cursor.retries,
                options.retryLimit(),
                options.deadLetters(),
                options.countsDeliveries()),
            offsets,
            statuses);
    return decision.deadLetter() < 0 ? Step.READY : findPoison(writer, waiter);
  }

  private Step findPoison(Writer writer, WriterWork<?> waiter) {
    if (poison.reads(writer.delivery, cursor, decision.deadLetter(), () -> writer.resume(waiter))) {
      writer.hold(waiter);
      return Step.READING;
    }
    return poison.holds(decision.deadLetter()) ? Step.READY : refused(AckOutcome.DLQ_REJECTED);
  }

  /** The size of the message that a ready group turns into a dead letter; 0 for none. */
  int deadLetterBytes() {
    return decision.deadLetter() < 0 ? 0 : poison.bytes(decision.deadLetter());
  }

  /** Does what was decided; only behind a {@link #prepare} that was ready, with nothing between. */
  AckOutcome[] apply(Writer writer) {
    long dead = decision.deadLetter();
    if (dead >= 0) {
      poison.file(writer.delivery, cursor, dead, cause(dead), cursor.retries);
    }
    if (decision.signalAt() != Long.MAX_VALUE) {
      noteFailure(writer, decision.signalAt());
    }
    boolean released = decision.release() && cursor.lease != null;
    long conflated = conflated();
    if (conflated > 0) {
      writer.history.add(cursor.partition.queue, QueueCount.CONFLATED, conflated);
    }
    boolean changed =
        decision.committed() != cursor.committed || decision.retries() != cursor.retries;
    cursor.committed = decision.committed();
    cursor.retries = decision.retries();
    cursor.unanswered = 0;
    cursor.group.lastAckMicros = writer.commit.createdAtMicros();
    writer.commit.serves(cursor.group);
    if (decision.batchCompleted()) {
      cursor.attempts = 0;
    }
    if (released) {
      writer.delivery.leases.release(cursor);
    }
    if (decision.release() && !decision.batchCompleted()) {
      writer.delivery.restAfterFailure(cursor);
    }
    writer.delivery.ready(cursor);
    if (changed || released) {
      writer.commit.dirty(cursor);
    }
    var outcomes = new AckOutcome[items.size()];
    for (int i = 0; i < outcomes.length; i++) {
      var verdict = verdict(i);
      boolean isDead = dead >= 0 && offsets[i] == dead && verdict.isDone();
      outcomes[i] = outcome(verdict, released, isDead);
      if (conflated >= 0 && offsets[i] >= 0) {
        outcomes[i] = outcomes[i].withConflated(conflated);
      }
    }
    return outcomes;
  }

  private static AckOutcome outcome(Verdict verdict, boolean leaseReleased, boolean deadLettered) {
    return switch (verdict) {
      case DONE -> new AckOutcome(true, null, leaseReleased, deadLettered, false);
      case DONE_BEFORE -> new AckOutcome(true, null, leaseReleased, false, true);
      case TOO_LATE -> AckOutcome.refused(AckOutcome.ALREADY_COMMITTED);
      case BEHIND_FAILURE ->
          new AckOutcome(false, AckOutcome.BEHIND_FAILURE, leaseReleased, false, false);
      case CONTRADICTED ->
          new AckOutcome(false, AckOutcome.CONTRADICTED, leaseReleased, false, false);
      case UNKNOWN, BEYOND_LEASE -> AckOutcome.refused(AckOutcome.UNRESOLVABLE);
    };
  }

  /** Positions below the message of a conflating lease that are completed with it; or -1. */
  private long conflated() {
    boolean clean =
        cursor.group.conflation
            && decision.batchCompleted()
            && decision.committed() == cursor.leaseEnd()
            && items.stream().allMatch(item -> item.status() == AckStatus.COMPLETED);
    return clean ? decision.committed() - cursor.nextWanted() : -1;
  }

  /** What becomes of an item; after a {@link #prepare} that was ready. */
  Verdict verdict(int index) {
    return decision.verdict(offsets[index], items.get(index).status());
  }

  /** Counts the failed delivery, and keeps its error while the message comes again. */
  private void noteFailure(Writer writer, long offset) {
    writer.history.add(cursor.partition.queue, QueueCount.FAILURES, 1);
    var error = error(offset);
    if (error != null && offset > decision.committed()) {
      writer.delivery.errors.add(cursor, offset, error, writer.commit.createdAtMicros());
    }
  }

  private String cause(long offset) {
    return Objects.requireNonNullElse(error(offset), RETRIES_EXHAUSTED);
  }

  /** The error that was sent for a message, else the first error of the call; or null. */
  private String error(long offset) {
    String first = null;
    for (int i = 0; i < offsets.length; i++) {
      var error = items.get(i).error();
      if (error != null && offsets[i] == offset && items.get(i).status() != AckStatus.COMPLETED) {
        return error;
      }
      if (first == null) {
        first = error;
      }
    }
    return first;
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
