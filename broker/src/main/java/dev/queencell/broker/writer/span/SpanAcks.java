package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.rule.AckRules;
import dev.queencell.broker.engine.rule.AckRules.AckVerdict;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.writer.ack.AckBatch;
import dev.queencell.broker.writer.ack.AckBatch.LeaseRule;
import dev.queencell.broker.writer.ack.AckBatch.Step;
import dev.queencell.broker.writer.ack.Acks;
import dev.queencell.broker.writer.ack.RecentErrors;
import dev.queencell.broker.writer.delivery.DeadLetterFiling;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.QueueMinutes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Decides and applies one request's acknowledgements (<em>items</em>) for one {@link SpanCursor}.
 * {@code prepare} checks the lease, finds each item's offset, and has {@link AckRules} judge them
 * together; it runs again after each read. Only {@code apply} changes the cursor.
 *
 * <p>The lowest item that is not {@code COMPLETED} is the <em>signal</em>. Only messages below it
 * are completed; the lease ends, and the signal's message comes again or is given up. Failures
 * ({@code retries}) decide between those; {@code attempts}, the deliveries from the offset {@code
 * attemptBase}, set the backoff; an acknowledgement resets the count of expired leases.
 *
 * <p>A consumer may fail a whole pop, of several partitions, for one faulty message. So once only
 * one retry is left, the failed messages each come in a pop of their own. Items with {@code
 * retriesPerMessage} are exempt: their consumer has judged each message alone.
 *
 * <p>Parallel transactions may come in any order. One whose message a higher offset has completed
 * <em>claims</em> it: the first to do so may commit its other changes, and a second is a duplicate.
 */
final class SpanAcks implements Acks {
  private final SpanCursor cursor;
  private final AckBatch batch;
  private final SpanLeases leases;
  private final EndedLeases ended;
  private final QueueMinutes history;
  private final RecentErrors errors;
  private final DeadLetterFiling deadLetters;
  private final TransactionKey[] keys;
  private final AckStatus[] statuses;

  /** Which lease the items need; null when they name several, since a span has one holder. */
  private final LeaseRule rule;

  private final DeadLetterFiling.Lookup poison = new DeadLetterFiling.Lookup();

  // Of the latest decision. A negative offset is a reason of AckRules, such as BELOW_CURSOR.
  private boolean isLimitedToLease; // Items beyond the leased range are refused.
  private final long[] offsets;
  private int lastFailed; // The item that fails the highest offset, of those not exempt; or -1.
  private AckRules.Decision decision;

  /** Judges messages that are completed already; null unless a transaction may name one. */
  private LateAcks late;

  /** In a transaction: the verdict of each item that {@link #late} has judged. */
  private AckVerdict[] lateVerdicts;

  SpanAcks(
      SpanCursor cursor,
      AckBatch batch,
      SpanLeases leases,
      EndedLeases ended,
      QueueMinutes history,
      RecentErrors errors,
      DeadLetterFiling deadLetters) {
    this.cursor = cursor;
    this.leases = leases;
    this.ended = ended;
    this.history = history;
    this.errors = errors;
    this.deadLetters = deadLetters;
    this.batch = batch;
    this.keys = batch.keys;
    this.offsets = new long[keys.length];
    this.statuses = new AckStatus[keys.length];
    Arrays.setAll(statuses, i -> batch.items.get(i).status());
    this.rule = ruleOf(batch);
  }

  private static LeaseRule ruleOf(AckBatch batch) {
    String named = null;
    for (var item : batch.items) {
      if (item.leaseId() != null && !item.leaseId().isEmpty()) {
        if (named != null && !named.equals(item.leaseId())) {
          return null;
        }
        named = item.leaseId();
      }
    }
    return named == null ? batch.unnamed : LeaseRule.of(named);
  }

  @Override
  public Step prepare(WriterCommand<?> waiter) {
    var lease = cursor.lease;
    var live = lease != null && lease.isLive(leases.nanoTime()) ? lease.id : null;
    late = null;
    if (rule == null || rule.refuses(live)) {
      if (rule == null || !Arrays.stream(keys).allMatch(this::wasCompleted)) {
        return batch.refused(AckOutcome.LEASE_INVALID);
      }
      // The required lease is over, but a transaction may still claim what that lease completed.
      Arrays.fill(offsets, AckRules.BELOW_CURSOR);
      return decide(waiter);
    }
    isLimitedToLease = rule.limits(live);
    if (lease != null && !lease.hasKeys()) {
      leases.readKeys(cursor, waiter::resume);
      return Step.READING;
    }
    findOffsets();
    return batch.missing.isEmpty() ? decide(waiter) : Step.SEARCH;
  }

  /** Whether this is a transaction, and its lease has completed a message with the key. */
  private boolean wasCompleted(TransactionKey key) {
    if (batch.inTransaction && late == null) {
      late = new LateAcks(cursor, ended, rule, keys);
    }
    return late != null && late.knows(key);
  }

  /**
   * The failures that count against the signal's message. One that fails with others keeps a retry,
   * to come alone. It may have none left if {@code retryLimit} was lowered, for example.
   */
  private int failuresBefore() {
    int failures = cursor.headFailures();
    return failures > 0 && failsWithOthers()
        ? Math.clamp(cursor.options().retryLimit() - 1, 0, failures)
        : failures;
  }

  private boolean failsWithOthers() {
    if (lastFailed < 0) {
      return false;
    }
    boolean failsLater = offsets[lastFailed] > cursor.nextWanted() && !cursor.group.conflates();
    // A request may also report several pops that had one message each.
    return failsLater
        || (!cursor.comesAlone()
            && batch.failedBatches.contains(batch.items.get(lastFailed), /* leaseSize= */ 0));
  }

  private int findLastFailed() {
    boolean countsDeliveries = cursor.options().countsDeliveries();
    int last = -1;
    for (int i = 0; i < offsets.length; i++) {
      if (statuses[i].usesRetry(countsDeliveries)
          && !batch.items.get(i).retriesPerMessage()
          && offsets[i] > (last < 0 ? -1 : offsets[last])) {
        last = i;
      }
    }
    return last;
  }

  private void findOffsets() {
    var lease = cursor.lease;
    if (lease != null && lease.findInOrder(keys, cursor.committed(), offsets)) {
      return;
    }
    boolean ascending = true;
    for (int i = 0; i < keys.length; i++) {
      offsets[i] = offsetOf(keys[i]);
      ascending &= i == 0 || offsets[i] > offsets[i - 1];
    }
    if (!ascending) { // Two items may have found the same message.
      resolveRepeatedIds();
    }
  }

  private long offsetOf(TransactionKey key) {
    long open = cursor.lease == null ? -1 : cursor.findLeased(key, cursor.committed());
    if (open >= 0) {
      return open;
    }
    // -1 searches the lease's completed part too. An unlimited item may mean a repeat of its id
    // beyond the lease, so it needs the search.
    if (wasCompleted(key) || (isLimitedToLease && cursor.findLeased(key, -1) >= 0)) {
      return AckRules.BELOW_CURSOR;
    }
    if (batch.lookedUp() == null) {
      batch.missing.add(key);
      return AckRules.UNKNOWN;
    }
    return batch.lookedUp().resolve(key, cursor.committed(), isLimitedToLease);
  }

  /** Gives the n-th acknowledgement of an id the n-th message with that id. */
  private void resolveRepeatedIds() {
    var itemsByKey = new HashMap<TransactionKey, List<Integer>>();
    for (int i = 0; i < keys.length; i++) {
      if (offsets[i] >= 0) {
        itemsByKey.computeIfAbsent(keys[i], key -> new ArrayList<>(1)).add(i);
      }
    }
    itemsByKey.values().removeIf(ofKey -> ofKey.size() == 1);
    if (itemsByKey.isEmpty()) {
      return;
    }
    Map<TransactionKey, List<Long>> inLease =
        cursor.lease == null ? Map.of() : cursor.lease.offsetsOf(itemsByKey.keySet());
    itemsByKey.forEach((key, ofKey) -> {
      var messages = inLease.getOrDefault(key, List.of());
      boolean wasFoundBySearch = !messages.contains(offsets[ofKey.getFirst()]);
      if (wasFoundBySearch) {
        messages = batch.lookedUp().offsetsAbove(key);
      }
      var paired = AckRules.pair(ofKey.size(), messages, cursor.committed());
      for (int i = 0; i < paired.length; i++) {
        offsets[ofKey.get(i)] = paired[i];
      }
    });
  }

  private Step decide(WriterCommand<?> waiter) {
    var options = cursor.options();
    lastFailed = findLastFailed();
    var before =
        new AckRules.Before(
            cursor.committed(),
            cursor.lease != null,
            cursor.leaseEnd(),
            failuresBefore(),
            options.retryLimit(),
            options.deadLetters(),
            options.countsDeliveries());
    decision = AckRules.decide(before, offsets, statuses);
    lateVerdicts = batch.inTransaction ? new AckVerdict[keys.length] : null;
    for (int i = 0; batch.inTransaction && i < keys.length; i++) {
      if (verdict(i) == AckVerdict.DONE_BEFORE && wasCompleted(keys[i])) {
        lateVerdicts[i] = late.claim(keys[i]);
      }
    }
    boolean makesDeadLetter = decision.deadLetter() >= 0;
    return makesDeadLetter ? findPoison(waiter) : Step.READY;
  }

  /** Gets the future dead letter's message; refuses if it is gone or the quota forbids it. */
  private Step findPoison(WriterCommand<?> waiter) {
    boolean files = !deadLetters.isOverQuota(cursor);
    if (files && deadLetters.reads(poison, cursor, decision.deadLetter(), waiter::resume)) {
      return Step.READING;
    }
    return files && poison.holds(decision.deadLetter())
        ? Step.READY
        : batch.refused(AckOutcome.DLQ_REJECTED);
  }

  @Override
  public long deadLetterBytes() {
    return decision.deadLetter() < 0 ? 0 : poison.bytes(decision.deadLetter());
  }

  @Override
  public AckOutcome[] apply() {
    long dead = decision.deadLetter();
    if (dead >= 0) {
      var cause = Objects.requireNonNullElse(error(dead), AckBatch.RETRIES_EXHAUSTED);
      int failures = cursor.status().mayGiveUp(dead) ? cursor.headFailures() : 0;
      deadLetters.file(cursor, poison.segment(), dead, cause, failures);
    }
    var signal = decision.signal();
    if (signal.isFailure()) {
      long failed = decision.signalAt();
      // An error is kept only while its message comes again.
      errors.failed(cursor, failed, failed > decision.committed() ? error(failed) : null);
    }
    boolean released = decision.release() && cursor.lease != null;
    long conflated = conflatedBeforeMove();
    if (conflated > 0) {
      history.add(cursor.partition.queue, QueueCount.CONFLATED, conflated);
    }
    countUnnamedBeforeMove();
    noteCompleted();
    long committed = decision.committed();
    if (cursor.lease == null && decision.retries() > 0) {
      // Commits past what retention has deleted, or headFailures() would drop this failure.
      committed = Math.max(committed, cursor.nextWanted() - 1);
    }
    countAttempt(signal, released);
    boolean changed = cursor.acknowledge(committed, decision.retries());
    cursor.group.noteAck();
    if (decision.batchCompleted()) {
      cursor.attempts = 0;
    }
    if (released) {
      leases.release(cursor);
    }
    boolean nextIsLast = signal.isFailure() && decision.retries() >= cursor.options().retryLimit();
    if (nextIsLast && lastFailed >= 0) {
      cursor.deliverSingly(offsets[lastFailed], /* afterFailure= */ true);
    }
    boolean comesAgain = signal.isUnfinished() && !decision.batchCompleted();
    if (comesAgain) {
      backOff();
    }
    cursor.markReady();
    if (changed || released) {
      cursor.markDirty();
    }
    var outcomes = new AckOutcome[batch.items.size()];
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

  /** Suspends the partition after a postponement, or a failure to which a backoff applies. */
  private void backOff() {
    long millis = cursor.options().retryDelayMs(cursor.attempts);
    for (int i = 0; i < offsets.length; i++) {
      if (offsets[i] == decision.signalAt() && offsets[i] > decision.committed()) {
        millis = batch.items.get(i).backoffMs(millis);
      }
    }
    if (millis > 0) {
      leases.backOff(cursor, millis);
      cursor.markDirty();
    }
  }

  /** Takes back the attempt of a batch that is given back or postponed from its first message. */
  private void countAttempt(AckStatus signal, boolean released) {
    boolean isTakenBack =
        released
            && (signal == AckStatus.GIVE_BACK || signal == AckStatus.POSTPONE)
            && decision.committed() < cursor.attemptBase;
    if (isTakenBack) {
      cursor.uncountAttempt();
    }
    if (!isTakenBack || signal == AckStatus.POSTPONE) {
      cursor.resetExpiries(); // A mere give-back does not reset the count of expiries.
    }
  }

  /** Counts the leased messages that are completed only by the acknowledgement of a later one. */
  private void countUnnamedBeforeMove() {
    var lease = cursor.lease;
    long unnamed = lease == null ? 0 : lease.countBetween(cursor.committed(), decision.committed());
    for (long offset : offsets) {
      unnamed -= offset > cursor.committed() && offset <= decision.committed() ? 1 : 0;
    }
    if (unnamed > 0) {
      lease.skips = true; // Transactions for them may still come.
      history.completedUnnamed(cursor.partition.queue, unnamed);
    }
  }

  /** Records in the lease what is completed, and by which kind of call; see {@link LateAcks}. */
  private void noteCompleted() {
    if (late != null) {
      late.apply();
    }
    var lease = cursor.lease;
    if (lease != null) {
      // A message that is given up is committed, but not completed.
      lease.completed =
          Math.min(lease.end, Math.min(decision.committed(), decision.signalAt() - 1));
      for (int i = 0; batch.inTransaction && i < offsets.length; i++) {
        lease.markTransacted(offsets[i]);
      }
    }
  }

  /** How many older messages a conflating lease's message completes with it; else -1. */
  private long conflatedBeforeMove() {
    boolean clean =
        cursor.group.conflates()
            && decision.batchCompleted()
            && decision.committed() == cursor.leaseEnd()
            && batch.items.stream().allMatch(item -> item.status() == AckStatus.COMPLETED);
    return clean ? decision.committed() - cursor.nextWanted() : -1;
  }

  @Override
  public AckVerdict verdict(int index) {
    return lateVerdicts != null && lateVerdicts[index] != null
        ? lateVerdicts[index]
        : decision.verdict(offsets[index], statuses[index]);
  }

  @Override
  public boolean isLeased(int index) {
    var lease = cursor.lease;
    return lease != null
        && lease.isLive(leases.nanoTime())
        && offsets[index] > cursor.committed()
        && offsets[index] <= lease.end;
  }

  /** The error that was sent for a message, else the first error of the call; or null. */
  private String error(long offset) {
    String first = null;
    for (int i = 0; i < offsets.length; i++) {
      var error = batch.items.get(i).error();
      if (error != null && offsets[i] == offset && statuses[i] != AckStatus.COMPLETED) {
        return error;
      }
      if (first == null) {
        first = error;
      }
    }
    return first;
  }
}
