package dev.queencell.broker.writer;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.PopResult.Run;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.rule.AckRules;
import dev.queencell.broker.rule.AckRules.Verdict;
import dev.queencell.broker.store.QueueCount;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.writer.AckBatch.LeaseRule;
import dev.queencell.broker.writer.AckBatch.Step;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Acknowledgements on a {@link SpanCursor}, which {@link AckRules} judges together. The lease in
 * memory knows the offsets of its messages; that is the normal path. After a restart the lease has
 * only its span, and its keys are read back first.
 */
final class SpanAcks implements Acks {
  private final SpanCursor cursor;
  private final AckBatch request;
  private final List<AckItem> items;
  private final TransactionKey[] keys;
  private final AckStatus[] statuses;

  /** Null when the items name several leases: a span has one holder. */
  private final LeaseRule rule;

  private final DeadLetterFiling poison = new DeadLetterFiling();

  // The inputs and the result of the latest decision.
  private boolean leased;
  private final long[] offsets;
  private AckRules.Decision decision;

  /** Null unless a transaction names a message that is not among the open ones of the lease. */
  private LateAcks late;

  /** In a transaction: the verdict of each item that {@link #late} has judged. */
  private Verdict[] lateVerdicts;

  SpanAcks(SpanCursor cursor, AckBatch request) {
    this.cursor = cursor;
    this.request = request;
    this.items = request.items;
    this.keys = request.keys;
    this.offsets = new long[keys.length];
    this.statuses = new AckStatus[keys.length];
    Arrays.setAll(statuses, i -> items.get(i).status());
    this.rule = ruleOf(request);
  }

  private static LeaseRule ruleOf(AckBatch request) {
    String named = null;
    for (var item : request.items) {
      if (item.leaseId() != null && !item.leaseId().isEmpty()) {
        if (named != null && !named.equals(item.leaseId())) {
          return null;
        }
        named = item.leaseId();
      }
    }
    return named == null ? request.unnamed : LeaseRule.of(named);
  }

  @Override
  public Step prepare(Writer writer, WriterWork<?> waiter) {
    var lease = cursor.lease;
    var live = lease != null && lease.isLive(writer.clock.nanoTime()) ? lease : null;
    late = null;
    if (rule == null || rule.refuses(live)) {
      if (rule == null || !Arrays.stream(keys).allMatch(key -> wasCompleted(writer, key))) {
        return request.refused(AckOutcome.LEASE_INVALID);
      }
      Arrays.fill(offsets, AckRules.BELOW_CURSOR);
      return decide(writer, waiter);
    }
    leased = rule.limits(live);
    if (lease != null && !lease.hasKeys()) {
      readKeys(writer, cursor, waiter);
      return Step.READING;
    }
    if (!resolve(writer) && request.lookedUp() == null) {
      request.lookUp(writer, waiter);
      return Step.READING;
    }
    return decide(writer, waiter);
  }

  /** Whether this is a transaction, and its lease has completed a message with the key. */
  private boolean wasCompleted(Writer writer, TransactionKey key) {
    if (request.inTransaction && late == null) {
      late = new LateAcks(cursor, writer.delivery.leases.ended, rule, keys);
    }
    return late != null && late.knows(key);
  }

  /** Whether the retry count restarts, because this call completes the message that failed. */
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
  private boolean resolve(Writer writer) {
    var lease = cursor.lease;
    if (lease != null && lease.findInOrder(keys, cursor.committed, offsets)) {
      return true;
    }
    boolean all = true;
    boolean ascending = true;
    for (int i = 0; i < keys.length; i++) {
      offsets[i] = lease == null ? AckRules.UNKNOWN : lease.find(keys[i], cursor.committed);
      if (offsets[i] < 0 && wasCompleted(writer, keys[i])) {
        offsets[i] = AckRules.BELOW_CURSOR;
      } else if (offsets[i] < 0 && request.lookedUp() != null) {
        offsets[i] = request.lookedUp().resolve(keys[i], cursor.committed, leased);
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
            messages = request.lookedUp().offsetsAbove(key);
          }
          var paired = AckRules.pair(ofKey.size(), messages, cursor.committed);
          for (int i = 0; i < paired.length; i++) {
            offsets[ofKey.get(i)] = paired[i];
          }
        });
  }

  /** Reads the keys of a lease that was loaded without them. */
  static void readKeys(Writer writer, SpanCursor cursor, WriterWork<?> waiter) {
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
    lateVerdicts = request.inTransaction ? new Verdict[keys.length] : null;
    for (int i = 0; request.inTransaction && i < keys.length; i++) {
      if (verdict(i) == Verdict.DONE_BEFORE && wasCompleted(writer, keys[i])) {
        lateVerdicts[i] = late.claim(keys[i]);
      }
    }
    return decision.deadLetter() < 0 ? Step.READY : findPoison(writer, waiter);
  }

  private Step findPoison(Writer writer, WriterWork<?> waiter) {
    if (poison.reads(writer.delivery, cursor, decision.deadLetter(), () -> writer.resume(waiter))) {
      writer.hold(waiter);
      return Step.READING;
    }
    return poison.holds(decision.deadLetter())
        ? Step.READY
        : request.refused(AckOutcome.DLQ_REJECTED);
  }

  @Override
  public long deadLetterBytes() {
    return decision.deadLetter() < 0 ? 0 : poison.bytes(decision.deadLetter());
  }

  @Override
  public AckOutcome[] apply(Writer writer) {
    long dead = decision.deadLetter();
    if (dead >= 0) {
      poison.file(writer.delivery, cursor, dead, cause(dead), cursor.retries);
    }
    boolean givenBack = isGivenBack();
    if (decision.signalAt() != Long.MAX_VALUE && !givenBack) {
      noteFailure(writer, decision.signalAt());
    }
    boolean released = decision.release() && cursor.lease != null;
    long conflated = conflated();
    if (conflated > 0) {
      writer.history.add(cursor.partition.queue, QueueCount.CONFLATED, conflated);
    }
    countUnnamed(writer);
    noteCompleted();
    boolean changed =
        decision.committed() != cursor.committed || decision.retries() != cursor.retries;
    if (givenBack && released && decision.committed() < cursor.attemptBase) {
      cursor.attempts = Math.max(0, cursor.attempts - 1);
    } else {
      cursor.unanswered = 0;
    }
    cursor.committed = decision.committed();
    cursor.retries = decision.retries();
    cursor.group.lastAckMicros = writer.commit.createdAtMicros();
    writer.commit.serves(cursor.group);
    if (decision.batchCompleted()) {
      cursor.attempts = 0;
    }
    if (released) {
      writer.delivery.leases.release(cursor);
    }
    if (decision.release() && !decision.batchCompleted() && !givenBack) {
      writer.delivery.suspendAfterFailure(cursor);
    }
    writer.delivery.ready(cursor);
    if (changed || released) {
      writer.commit.dirty(cursor);
    }
    var outcomes = new AckOutcome[items.size()];
    for (int i = 0; i < outcomes.length; i++) {
      var verdict = verdict(i);
      boolean isDead = dead >= 0 && offsets[i] == dead && verdict.isDone();
      outcomes[i] = AckBatch.outcome(verdict, released, isDead);
      if (conflated >= 0 && offsets[i] >= 0) {
        outcomes[i] = outcomes[i].withConflated(conflated);
      }
    }
    return outcomes;
  }

  /** Whether the span ends at a message that is given back, and not at a failure. */
  private boolean isGivenBack() {
    boolean givenBack = false;
    for (int i = 0; decision.release() && i < offsets.length; i++) {
      if (offsets[i] == decision.signalAt() && statuses[i].isFailure()) {
        return false;
      }
      givenBack |= offsets[i] == decision.signalAt();
    }
    return givenBack;
  }

  /** Counts the leased messages that are completed only by the acknowledgement of a later one. */
  private void countUnnamed(Writer writer) {
    long unnamed =
        cursor.lease == null
            ? 0
            : cursor.lease.countBetween(cursor.committed, decision.committed());
    for (long offset : offsets) {
      unnamed -= offset > cursor.committed && offset <= decision.committed() ? 1 : 0;
    }
    if (unnamed > 0) {
      cursor.lease.skips = true;
      writer.history.completedUnnamed(cursor.partition.queue, unnamed);
      writer.delivery.counters.ackMessages.add(unnamed);
    }
  }

  /** Tells the lease what is completed, and by which kind of call; see {@link LateAcks}. */
  private void noteCompleted() {
    if (late != null) {
      late.apply();
    }
    var lease = cursor.lease;
    if (lease != null) {
      lease.completed =
          Math.min(lease.end, Math.min(decision.committed(), decision.signalAt() - 1));
      for (int i = 0; request.inTransaction && i < offsets.length; i++) {
        lease.transacted(offsets[i]);
      }
    }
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

  @Override
  public Verdict verdict(int index) {
    return lateVerdicts != null && lateVerdicts[index] != null
        ? lateVerdicts[index]
        : decision.verdict(offsets[index], items.get(index).status());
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
    return Objects.requireNonNullElse(error(offset), AckBatch.RETRIES_EXHAUSTED);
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
}
