package dev.queencell.broker.writer.jobs;

import dev.queencell.api.targets.TargetCall;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.rule.AckRules;
import dev.queencell.broker.rule.AckRules.AckVerdict;
import dev.queencell.broker.rule.TargetRules;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.writer.ack.AckBatch;
import dev.queencell.broker.writer.ack.AckBatch.Step;
import dev.queencell.broker.writer.ack.AckLookup;
import dev.queencell.broker.writer.ack.Acks;
import dev.queencell.broker.writer.ack.RecentErrors;
import dev.queencell.broker.writer.delivery.DeadLetterFiling;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.jobs.OpenMessage.State;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.targets.TargetOutcomes;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Decides and applies acknowledgements on a queue with a lease for each message ({@link
 * MessageCursor}). Each affects only its own message, to which {@link AckRules} is applied alone.
 */
final class MessageAcks implements Acks {
  /** Bounds the dead letters of one call and lease; acks that would add more are refused. */
  private static final long DEAD_LETTER_BYTES_MAX = 32L * 1024 * 1024;

  /** Once a commit has this many dead letters, further ones wait for the next commit. */
  private static final int COMMIT_LETTERS_MAX = 1_000;

  private final MessageCursor cursor;
  private final AckBatch batch;
  private final OpenCommit commit;
  private final ColdReader reader;
  private final TenantShares responses;
  private final RecentErrors errors;
  private final DeadLetterFiling deadLetters;
  private final TargetOutcomes targets;
  private final UUID[] leaseIds;

  /** For each acknowledgement its open message, or null. */
  private final OpenMessage[] messages;

  private final AckVerdict[] verdicts;

  /** For each message, the index of the first acknowledgement with the strongest status. */
  private final Map<OpenMessage, Integer> deciding = new LinkedHashMap<>();

  /** The messages that become dead letters, by offset; an empty segment for a deleted message. */
  private final Map<Long, Segment> letters = new HashMap<>(0);

  /** The acknowledgements whose message was looked for outside of memory, in vain. */
  private final BitSet notInRows = new BitSet(0);

  private long letterBytes;
  private boolean hasLookedUpTarget;

  /** In an ordered partition, the offset of the first message that this call fails or postpones. */
  private long firstUnfinished;

  /** Some named message has no failure yet; only then is a whole batch's failure free of charge. */
  private boolean hasUnblamed;

  /** Counts the dead letters in the tenant's response memory; null before the first letter. */
  private TenantShares.Share share;

  /**
   * Identifies acknowledged messages by lease id (or null) and transaction id. The n-th ack with
   * one name applies to the n-th such message.
   */
  private record Name(UUID leaseId, TransactionKey key) {}

  MessageAcks(
      MessageCursor cursor,
      AckBatch batch,
      OpenCommit commit,
      ColdReader reader,
      TenantShares responses,
      RecentErrors errors,
      DeadLetterFiling deadLetters,
      TargetOutcomes targets) {
    this.cursor = cursor;
    this.commit = commit;
    this.reader = reader;
    this.responses = responses;
    this.errors = errors;
    this.deadLetters = deadLetters;
    this.targets = targets;
    this.batch = batch;
    this.leaseIds = new UUID[batch.items.size()];
    this.messages = new OpenMessage[batch.items.size()];
    this.verdicts = new AckVerdict[batch.items.size()];
    for (int i = 0; i < leaseIds.length; i++) {
      var text = batch.items.get(i).leaseId();
      boolean same = i > 0 && Objects.equals(text, batch.items.get(i - 1).leaseId());
      leaseIds[i] = same ? leaseIds[i - 1] : AckBatch.LeaseRule.of(text).id();
    }
  }

  @Override
  public Step prepare(WriterCommand<?> waiter) {
    long now = commit.nowMicros();
    var lookup = batch.lookedUp();
    var named = new HashMap<Name, OpenMessage>();
    deciding.clear();
    if (cursor.openCount() > cursor.open.size() && loadsFromRows(waiter, now)) {
      return Step.READING;
    }
    for (int i = 0; i < messages.length; i++) {
      messages[i] = find(i, named, now);
      verdicts[i] = messages[i] == null ? whyNot(i, lookup, now) : AckVerdict.DONE;
      if (verdicts[i] == null) {
        batch.missing.add(batch.keys[i]);
      }
      if (messages[i] != null && status(i) != AckStatus.COMPLETED && !cursor.mayHide(messages[i])) {
        messages[i] = null;
        verdicts[i] = AckVerdict.NOT_HELD;
      }
      if (messages[i] != null) {
        deciding.merge(messages[i], i, (a, b) -> status(b).compareTo(status(a)) > 0 ? b : a);
      }
    }
    if (!batch.missing.isEmpty()) {
      return Step.SEARCH;
    }
    firstUnfinished = Long.MAX_VALUE;
    hasUnblamed = false;
    deciding.forEach(
        (message, index) -> {
          hasUnblamed |= message.failures == 0;
          if (cursor.keepsOrder() && status(index).isUnfinished()) {
            firstUnfinished = Math.min(firstUnfinished, message.offset);
          }
        });
    if (readsLetters(waiter) || waitsForNextCommit(waiter) || looksUpTarget(waiter)) {
      return Step.READING;
    }
    for (int i = 0; i < messages.length; i++) {
      if (messages[i] == null) {
        continue;
      }
      var letter = letters.get(messages[i].offset);
      if (becomesLetter(messages[i]) && (letter == null || letter.count() == 0)) {
        verdicts[i] = AckVerdict.NOT_FILED;
      } else if (status(i) == AckStatus.COMPLETED) {
        boolean wins = status(deciding.get(messages[i])) == AckStatus.COMPLETED;
        verdicts[i] = wins ? AckVerdict.DONE : AckVerdict.CONTRADICTED;
      }
    }
    return Step.READY;
  }

  /** Loads the offloaded messages that the call may name; true when the command waits. */
  private boolean loadsFromRows(WriterCommand<?> waiter, long now) {
    var offsets = new TreeSet<Long>();
    var byKey = new ArrayList<Integer>(0);
    for (int i = 0; i < messages.length; i++) {
      long offset = batch.items.get(i).offset();
      boolean mayBeInRow =
          offset >= 0 ? cursor.offloaded().contains(offset) : !notInRows.get(i) && isNotInMemory(i);
      if (mayBeInRow && !isOver(leaseIds[i], now)) {
        var _ = offset >= 0 ? offsets.add(offset) : byKey.add(i);
      }
    }
    if (!offsets.isEmpty()) {
      cursor.offloaded().loadAt(List.copyOf(offsets), waiter::resumeInTime);
    } else if (!byKey.isEmpty()) {
      var keys = byKey.stream().map(index -> batch.keys[index]).distinct().toList();
      Runnable then =
          () -> {
            byKey.stream().filter(this::isNotInMemory).forEach(notInRows::set);
            waiter.resumeInTime();
          };
      cursor.offloaded().loadByKeys(keys, then);
    } else {
      return false;
    }
    return true;
  }

  private boolean isNotInMemory(int index) {
    return cursor.open.withKey(batch.keys[index], -1) == null;
  }

  /** Whether a lease holds no message here any more; false for a null lease. */
  private boolean isOver(UUID leaseId, long now) {
    var ofLease = leaseId == null ? null : cursor.open.anyOf(leaseId);
    return leaseId != null && (ofLease == null || !ofLease.isHeld(now));
  }

  private boolean waitsForNextCommit(WriterCommand<?> waiter) {
    if (letters.isEmpty() || commit.rows().deadLetters.size() < COMMIT_LETTERS_MAX) {
      return false;
    }
    commit.later(waiter::resume);
    return true;
  }

  private AckStatus status(int index) {
    return batch.items.get(index).status();
  }

  /** The open message that an acknowledgement may act on, or null. */
  private OpenMessage find(int index, Map<Name, OpenMessage> named, long now) {
    var key = batch.keys[index];
    var leaseId = leaseIds[index];
    if (batch.items.get(index).offset() >= 0) {
      var message = cursor.open.at(batch.items.get(index).offset());
      return message != null && message.hasKey(key) && mayActOn(message, leaseId, now)
          ? message
          : null;
    }
    var name = new Name(leaseId, key);
    var last = named.get(name);
    if (last == null && named.containsKey(name)) {
      return null;
    }
    var message = last;
    do {
      long above = message == null ? -1 : message.offset;
      message =
          leaseId == null
              ? cursor.open.withKey(key, above)
              : cursor.open.withKey(leaseId, key, above);
    } while (message != null && !mayActOn(message, leaseId, now));
    named.put(name, message == null ? last : message);
    return message == null ? last : message;
  }

  private boolean mayActOn(OpenMessage message, UUID leaseId, long now) {
    var accepted = batch.unnamed.accepted();
    if (leaseId == null && accepted.isEmpty()) {
      return message.wasDelivered();
    }
    return message.isHeld(now)
        && (leaseId == null ? accepted.contains(message.leaseId) : leaseId.equals(message.leaseId));
  }

  /** Why an ack matches no open message; null when only a search in the segments can decide. */
  private AckVerdict whyNot(int index, AckLookup lookup, long now) {
    var key = batch.keys[index];
    long offset = batch.items.get(index).offset();
    var atOffset = offset < 0 ? cursor.open.withKey(key, -1) : cursor.open.at(offset);
    if (atOffset != null) {
      boolean unseen = leaseIds[index] == null && !atOffset.wasDelivered();
      return atOffset.hasKey(key) && !unseen ? AckVerdict.NOT_HELD : AckVerdict.UNKNOWN;
    }
    if (isOver(leaseIds[index], now)) {
      return AckVerdict.NOT_HELD;
    }
    if (offset < 0 && lookup == null) {
      return null;
    }
    long found = offset < 0 ? lookup.resolve(key, cursor.passed(), true) : offset;
    if (found >= 0 && cursor.offloaded().contains(found)) {
      return AckVerdict.NOT_HELD;
    }
    if (found == AckRules.BELOW_CURSOR || (found >= 0 && found <= cursor.passed())) {
      return status(index) == AckStatus.COMPLETED ? AckVerdict.DONE_BEFORE : AckVerdict.TOO_LATE;
    }
    return found == AckRules.UNKNOWN ? AckVerdict.UNKNOWN : AckVerdict.BEYOND_LEASE;
  }

  /** Applies the rules for a leased range to a range of only this message. */
  private AckRules.Decision decide(OpenMessage message) {
    var options = cursor.options();
    var call = batch.items.get(deciding.get(message)).call();
    boolean usesNoRetry =
        failsWithItsBatch(message)
            || (fate(message) == AckStatus.FAILED
                && TargetRules.usesNoRetry(options.target(), targets.backoff(), call));
    var before =
        new AckRules.Before(
            message.offset - 1,
            true,
            message.offset,
            message.failures,
            options.retryLimit(),
            options.deadLetters(),
            options.countsDeliveries() && !usesNoRetry);
    var statuses = new AckStatus[] {usesNoRetry ? AckStatus.RETRY : fate(message)};
    return AckRules.decide(before, new long[] {message.offset}, statuses);
  }

  /** A message's status; a {@code retry} behind an unfinished one in order is only given back. */
  private AckStatus fate(OpenMessage message) {
    var status = status(deciding.get(message));
    return status == AckStatus.RETRY && message.offset > firstUnfinished
        ? AckStatus.GIVE_BACK
        : status;
  }

  /**
   * Whether a message's failure counts against no message, since the whole batch has failed. A
   * queue without retries never runs a message again that was reported as failed.
   */
  private boolean failsWithItsBatch(OpenMessage message) {
    return hasUnblamed
        && (cursor.options().retryLimit() > 0 || fate(message) != AckStatus.FAILED)
        && countsAsFailure(message)
        && cursor.singlesOut()
        && batch.failedBatches.contains(batch.items.get(deciding.get(message)), message.leaseSize);
  }

  private boolean countsAsFailure(OpenMessage message) {
    var status = fate(message);
    return status == AckStatus.FAILED
        || (status == AckStatus.RETRY && cursor.options().countsDeliveries());
  }

  private boolean becomesLetter(OpenMessage message) {
    return status(deciding.get(message)) != AckStatus.COMPLETED
        && decide(message).deadLetter() >= 0;
  }

  /** Finds the SQS dead-letter queue's partition; only once, or a transaction might never end. */
  private boolean looksUpTarget(WriterCommand<?> waiter) {
    if (letters.isEmpty() || hasLookedUpTarget) {
      return false;
    }
    hasLookedUpTarget =
        deadLetters.looksUpTarget(cursor, DeadLetterFiling.policyOf(cursor), waiter::resume);
    return hasLookedUpTarget;
  }

  /** Collects the messages that become dead letters; true when the command waits for a read. */
  private boolean readsLetters(WriterCommand<?> waiter) {
    var wanted = new ArrayList<Long>(0);
    for (var message : deciding.keySet()) {
      if (becomesLetter(message) && !letters.containsKey(message.offset)) {
        wanted.add(message.offset);
      }
    }
    if (wanted.isEmpty() || deadLetters.isOverQuota(cursor)) {
      return false;
    }
    if (share == null) {
      share = responses.open(waiter.tenant);
      var _ = waiter.future.whenComplete((_, _) -> share.close());
    }
    wanted.sort(null);
    var missing = new ArrayList<Long>(0);
    var walk = new Segment.Walk();
    for (long offset : wanted) {
      var cached = deadLetters.cached(cursor, offset);
      if (cached == null) {
        missing.add(offset);
      } else if (hasLetterCapacity()) {
        keep(walk.only(cached, offset));
      }
    }
    if (missing.isEmpty() || !hasLetterCapacity()) {
      return false;
    }
    read(waiter, missing);
    return true;
  }

  private void read(WriterCommand<?> waiter, List<Long> offsets) {
    reader.messages(
        cursor,
        offsets,
        found -> {
          found.forEach(this::keep);
          if (found.size() < offsets.size() && hasLetterCapacity()) {
            read(waiter, offsets.subList(found.size(), offsets.size()));
          } else {
            waiter.resume();
          }
        });
  }

  private void keep(Segment letter) {
    letters.put(letter.base(), letter);
    letterBytes += letter.frames().length;
    share.resize(letterBytes);
  }

  /** Whether another dead letter fits. A tenant's concurrent acks share one memory budget. */
  private boolean hasLetterCapacity() {
    return letterBytes < DEAD_LETTER_BYTES_MAX
        && letters.size() < Limits.BATCH_MAX
        && (letterBytes < TenantShares.SMALL_BYTES || responses.allowance(cursor.tenant()) > 0);
  }

  @Override
  public long deadLetterBytes() {
    return letterBytes;
  }

  @Override
  public AckVerdict verdict(int index) {
    return verdicts[index];
  }

  @Override
  public boolean isLeased(int index) {
    return messages[index] != null && messages[index].isHeld(commit.nowMicros());
  }

  @Override
  public AckOutcome[] apply() {
    reportCalls();
    long now = commit.nowMicros();
    var filed = new boolean[messages.length];
    var heldBy = new UUID[messages.length];
    for (int i = 0; i < messages.length; i++) {
      filed[i] = verdicts[i] == AckVerdict.DONE && becomesLetter(messages[i]);
      heldBy[i] =
          messages[i] != null && messages[i].state() == State.LEASED ? messages[i].leaseId : null;
    }
    deciding.forEach(
        (message, index) -> {
          var item = batch.items.get(index);
          if (item.status() == AckStatus.COMPLETED) {
            cursor.close(message);
          } else if (fate(message) == AckStatus.GIVE_BACK) {
            giveBack(message, item);
          } else if (status(index) == AckStatus.POSTPONE) {
            // The delivery still counts towards partitionRate.
            message.uncountAttempt();
            cursor.place(message, State.WAITING, null, now + item.retryDelayMs() * 1_000L);
          } else if (verdicts[index] == AckVerdict.DONE) {
            fail(message, item);
          }
        });
    cursor.group.acknowledged();
    cursor.settle();
    var outcomes = new AckOutcome[messages.length];
    for (int i = 0; i < outcomes.length; i++) {
      boolean released = heldBy[i] != null && cursor.open.anyOf(heldBy[i]) == null;
      outcomes[i] = AckBatch.outcome(verdicts[i], released, filed[i]);
    }
    return outcomes;
  }

  /** Applies the outcomes of a target's calls, which the deliverer sends with their messages. */
  private void reportCalls() {
    for (int i = 0; i < messages.length && !batch.inTransaction; i++) {
      var item = batch.items.get(i);
      // A repeated request finds its messages settled, so each call counts once.
      if (item.call() != null && verdicts[i] == AckVerdict.DONE) {
        var message = cursor.open.at(item.offset());
        boolean isFirstAttempt = message == null || message.deliveries == 1;
        targets.called(cursor.partition.queue, item.call(), isFirstAttempt, item.error());
      }
    }
  }

  private void giveBack(OpenMessage message, AckItem item) {
    boolean wasCalled = item.call() != null && message.state() == State.LEASED;
    var outcome = wasCalled ? item.call().outcome() : TargetCall.Outcome.NONE;
    if (outcome == TargetCall.Outcome.CUT) {
      cursor.cut(message, item.backoffMs(Integer.MAX_VALUE));
      return;
    }
    boolean holdsUpOthers = !cursor.keepsOrder() && cursor.pending() > 1;
    cursor.giveBack(message);
    // A message that a busy target has refused lets others go first.
    long dueMicros =
        outcome == TargetCall.Outcome.BUSY
            ? TargetRules.yieldUntilMicros(
                cursor.options(),
                targets.backoff(),
                message.openedAtMicros,
                holdsUpOthers,
                commit.nowMicros())
            : 0;
    if (dueMicros != 0) {
      cursor.place(message, State.WAITING, null, dueMicros);
    }
  }

  private void fail(OpenMessage message, AckItem item) {
    var error = item.error();
    var decision = decide(message);

    long offset = message.offset;
    long now = commit.nowMicros();
    errors.failed(cursor, offset, decision.committed() == offset ? null : error);
    if (decision.deadLetter() >= 0) {
      var cause = Objects.requireNonNullElse(error, AckBatch.RETRIES_EXHAUSTED);
      deadLetters.file(cursor, letters.get(offset), offset, cause, message.failures);
    }
    if (decision.committed() == offset) {
      cursor.close(message);
      return;
    }
    long delayMicros = item.backoffMs(backoffMs(message, item)) * 1_000;
    message.alone |= comesAlone(message, item, decision.retries());
    message.failures = decision.retries();
    message.unanswered = 0;
    var state = delayMicros == 0 ? State.VISIBLE : State.WAITING;
    cursor.place(message, state, null, delayMicros == 0 ? 0 : now + delayMicros);
  }

  /**
   * Whether a failed message is delivered alone from now on, because its consumer may fail several
   * messages for one of them. A consumer that does so by partition shows it only by the pattern of
   * its request, which is weak evidence, and so costs only the last attempt a pop of its own.
   */
  private boolean comesAlone(OpenMessage message, AckItem item, int failures) {
    if (item.retriesPerMessage() || !countsAsFailure(message) || !cursor.singlesOut()) {
      return false;
    }
    boolean nextIsLast = failures >= Math.max(1, cursor.options().retryLimit());
    return !batch.failedBatches.completesAny()
        || (nextIsLast && batch.failedBatches.partitions().contains(item.partitionId()));
  }

  private long backoffMs(OpenMessage message, AckItem item) {
    return item.call() == null
        ? cursor.options().retryDelayMs(message.deliveries)
        : TargetRules.backoffMs(
            cursor.options(), message.deliveries, commit.nowMicros() + message.offset);
  }
}
