package dev.queencell.broker.writer.jobs;

import dev.queencell.api.targets.TargetCall;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.rule.AckRules;
import dev.queencell.broker.engine.rule.AckRules.AckVerdict;
import dev.queencell.broker.engine.rule.TargetRules;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.storage.Segment;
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
 * Decides and applies a request's acknowledgements (acks) for one {@link MessageCursor}. An ack
 * names one message, by key, and perhaps by lease and offset.
 *
 * <p>{@link #prepare} runs anew after each read, until it is ready. It loads the named messages
 * that are offloaded, finds each ack's message and verdict ({@code DONE}, or why it does not
 * apply), and reads the messages that become dead letters. Only {@link #apply} changes messages.
 *
 * <p>If several acks name one message, the strongest status decides. From the weakest, they are:
 * completed, given back (never begun), postponed, retry, failed, and dead letter at once. The last
 * four are <em>unfinished</em>. A postponed message waits as long as the ack asks, at no cost. A
 * failed one backs off and uses up a retry, or is given up if it has none left. The status retry
 * backs off too, but counts as a failure only if the queue {@code countsDeliveries}.
 *
 * <p>Say a consumer pops ten messages, throws on one, and fails all ten. The faulty one is unknown,
 * so failing a whole lease of several usually costs no retry. The ten then come alone, and each
 * further failure counts. Acks with {@code retriesPerMessage} are exempt from both rules.
 */
final class MessageAcks implements Acks {
  /** Bounds the dead letters of one request and lease; acks that would add more are refused. */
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
  private final TargetOutcomes targets; // Tracks the health of the queue's target.
  private final UUID[] leaseIds; // For each ack the lease that it names, or null.

  private final OpenMessage[] messages; // For each ack its open message, or null.

  private final AckVerdict[] verdicts;

  /** For each message, the index of the first acknowledgement with the strongest status. */
  private final Map<OpenMessage, Integer> deciding = new LinkedHashMap<>();

  /** The messages that become dead letters, by offset; an empty segment for a deleted message. */
  private final Map<Long, Segment> letters = new HashMap<>(0);

  /** The acknowledgements whose message was looked for outside of memory, in vain. */
  private final BitSet notInRows = new BitSet(0);

  private long letterBytes;
  private boolean hasLookedUpRedrive;

  /** In an ordered partition, the offset of the first message that is failed or postponed here. */
  private long firstUnfinished;

  /** Some named message has no failure yet. If all have one, a failed batch counts against each. */
  private boolean hasUnblamed;

  private TenantShares.Share share; // Counts the letters' heap; null before the first.

  /** A key may match several messages. The n-th ack with this lease id and key takes the n-th. */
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
    var lastByName = new HashMap<Name, OpenMessage>();
    deciding.clear();
    if (cursor.openCount() > cursor.open.size() && loadsFromRows(waiter, now)) {
      return Step.READING;
    }
    for (int i = 0; i < messages.length; i++) {
      messages[i] = find(i, lastByName, now);
      verdicts[i] = messages[i] == null ? whyNot(i, lookup, now) : AckVerdict.DONE;
      if (verdicts[i] == null) {
        batch.missing.add(batch.keys[i]);
      }
      if (messages[i] != null && status(i) != AckStatus.COMPLETED && !cursor.mayHide(messages[i])) {
        // Refused: memory is short, and the message may have to stay there if it begins to wait.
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
    deciding.forEach((message, index) -> {
      hasUnblamed |= message.failures == 0;
      if (cursor.keepsOrder() && status(index).isUnfinished()) {
        firstUnfinished = Math.min(firstUnfinished, message.offset);
      }
    });
    if (readsLetters(waiter) || waitsForNextCommit(waiter) || looksUpRedrive(waiter)) {
      return Step.READING;
    }
    for (int i = 0; i < messages.length; i++) {
      if (messages[i] == null) {
        continue;
      }
      var letter = letters.get(messages[i].offset);
      if (becomesLetter(messages[i]) && (letter == null || letter.count() == 0)) {
        verdicts[i] = AckVerdict.NOT_FILED;
      } else if (status(i) == AckStatus.COMPLETED) { // Another ack may fail the same message.
        boolean wins = status(deciding.get(messages[i])) == AckStatus.COMPLETED;
        verdicts[i] = wins ? AckVerdict.DONE : AckVerdict.CONTRADICTED;
      }
    }
    return Step.READY;
  }

  /** Loads the offloaded messages that the acks may name; true when the command waits. */
  private boolean loadsFromRows(WriterCommand<?> waiter, long now) {
    var offsets = new TreeSet<Long>();
    var byKey = new ArrayList<Integer>(0);
    for (int i = 0; i < messages.length; i++) {
      long offset = batch.items.get(i).offset();
      boolean namesOffset = offset >= 0;
      boolean mayBeInRow =
          namesOffset ? cursor.offloaded().contains(offset) : !notInRows.get(i) && isNotInMemory(i);
      if (mayBeInRow && !isOver(leaseIds[i], now)) {
        var _ = namesOffset ? offsets.add(offset) : byKey.add(i);
      }
    }
    if (!offsets.isEmpty()) {
      cursor.offloaded().loadAt(List.copyOf(offsets), waiter::resumeUnlessTimedOut);
    } else if (!byKey.isEmpty()) {
      var keys = byKey.stream().map(index -> batch.keys[index]).distinct().toList();
      Runnable then =
          () -> {
            byKey.stream().filter(this::isNotInMemory).forEach(notInRows::set);
            waiter.resumeUnlessTimedOut();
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

  /** Whether a lease has expired, or holds no message here any more; false for a null lease. */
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
  private OpenMessage find(int index, Map<Name, OpenMessage> lastByName, long now) {
    var key = batch.keys[index];
    var leaseId = leaseIds[index];
    if (batch.items.get(index).offset() >= 0) {
      var message = cursor.open.at(batch.items.get(index).offset());
      return message != null && message.hasKey(key) && mayActOn(message, leaseId, now)
          ? message
          : null;
    }
    var name = new Name(leaseId, key);
    var last = lastByName.get(name);
    if (last == null && lastByName.containsKey(name)) {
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
    lastByName.put(name, message == null ? last : message);
    return message == null ? last : message; // Surplus acks go to the last message found.
  }

  private boolean mayActOn(OpenMessage message, UUID leaseId, long now) {
    var requiredLeases = batch.unnamed.accepted();
    if (leaseId == null && requiredLeases.isEmpty()) {
      return message.wasDelivered(); // An ack without any lease acts in every state.
    }
    return message.isHeld(now)
        && (leaseId == null
            ? requiredLeases.contains(message.leaseId)
            : leaseId.equals(message.leaseId));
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
    long found = offset < 0 ? lookup.resolve(key, cursor.passed(), /* leased= */ true) : offset;
    if (found >= 0 && cursor.offloaded().contains(found)) {
      return AckVerdict.NOT_HELD;
    }
    if (found == AckRules.BELOW_CURSOR || (found >= 0 && found <= cursor.passed())) {
      // The message is completed: completing it again succeeds, and any other status is refused.
      return status(index) == AckStatus.COMPLETED ? AckVerdict.DONE_BEFORE : AckVerdict.TOO_LATE;
    }
    // Both are refusals: there is no such message, or it has not been delivered yet.
    return found == AckRules.UNKNOWN ? AckVerdict.UNKNOWN : AckVerdict.BEYOND_LEASE;
  }

  /** Decides on retry or giving up. The rules are for ranges, so it passes a range of one. */
  private AckRules.Decision decide(OpenMessage message) {
    var options = cursor.options();
    var targetCall = batch.items.get(deciding.get(message)).call();
    boolean usesNoRetry =
        failsWithItsBatch(message)
            || (fate(message) == AckStatus.FAILED
                && TargetRules.usesNoRetry(options.target(), targets.backoff(), targetCall));
    var before =
        new AckRules.Before(
            /* committed= */ message.offset - 1,
            /* leased= */ true,
            /* leaseEnd= */ message.offset,
            /* retries= */ message.failures,
            options.retryLimit(),
            options.deadLetters(),
            options.countsDeliveries() && !usesNoRetry); // Only then does RETRY count as a failure.
    var statuses = new AckStatus[] {usesNoRetry ? AckStatus.RETRY : fate(message)};
    return AckRules.decide(before, new long[] {message.offset}, statuses);
  }

  /** The deciding status, but an ordered queue gives back a retry behind an unfinished message. */
  private AckStatus fate(OpenMessage message) {
    var status = status(deciding.get(message));
    return status == AckStatus.RETRY && message.offset > firstUnfinished
        ? AckStatus.GIVE_BACK
        : status;
  }

  /**
   * Whether a failure costs no retry, since the message's whole batch has failed. The exception is
   * a queue without retries, which never runs a message again that was reported as failed.
   */
  private boolean failsWithItsBatch(OpenMessage message) {
    return hasUnblamed
        && (cursor.options().retryLimit() > 0 || fate(message) != AckStatus.FAILED)
        && countsAsFailure(message)
        && cursor.singlesOut()
        && batch.failedBatches.contains(batch.items.get(deciding.get(message)), message.leaseSize);
  }

  private boolean countsAsFailure(OpenMessage message) {
    return fate(message).usesRetry(cursor.options().countsDeliveries());
  }

  private boolean becomesLetter(OpenMessage message) {
    return status(deciding.get(message)) != AckStatus.COMPLETED
        && decide(message).deadLetter() >= 0;
  }

  /** Loads the SQS dead-letter queue's partition; only once, or a transaction might never end. */
  private boolean looksUpRedrive(WriterCommand<?> waiter) {
    if (letters.isEmpty() || hasLookedUpRedrive) {
      return false;
    }
    hasLookedUpRedrive =
        deadLetters.looksUpRedriveQueue(cursor, DeadLetterFiling.policyOf(cursor), waiter::resume);
    return hasLookedUpRedrive;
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
          boolean hasStoppedShort = found.size() < offsets.size();
          if (hasStoppedShort && hasLetterCapacity()) {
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

  /** Whether another letter fits. Beyond a small size, a tenant's requests share a heap budget. */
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
    var isDeadLettered = new boolean[messages.length];
    var leaseBefore = new UUID[messages.length];
    for (int i = 0; i < messages.length; i++) {
      isDeadLettered[i] = verdicts[i] == AckVerdict.DONE && becomesLetter(messages[i]);
      leaseBefore[i] =
          messages[i] != null && messages[i].state() == State.LEASED ? messages[i].leaseId : null;
    }
    deciding.forEach((message, index) -> {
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
    cursor.group.noteAck();
    cursor.settle();
    var outcomes = new AckOutcome[messages.length];
    for (int i = 0; i < outcomes.length; i++) {
      boolean released = leaseBefore[i] != null && cursor.open.anyOf(leaseBefore[i]) == null;
      outcomes[i] = AckBatch.outcome(verdicts[i], released, isDeadLettered[i]);
    }
    return outcomes;
  }

  /** Tells the target's health how the proxy's calls have ended, which it sends with its acks. */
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
    if (outcome == TargetCall.Outcome.CUT) { // The handler may still run, so the lease stays.
      cursor.cut(message, /* timeLeftMs= */ item.backoffMs(Integer.MAX_VALUE));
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
    boolean isGivenUp = decision.committed() == offset;
    errors.failed(cursor, offset, isGivenUp ? null : error);
    if (decision.deadLetter() >= 0) {
      var cause = Objects.requireNonNullElse(error, AckBatch.RETRIES_EXHAUSTED);
      deadLetters.file(cursor, letters.get(offset), offset, cause, message.failures);
    }
    if (isGivenUp) {
      cursor.close(message);
      return;
    }
    long delayMicros = item.backoffMs(backoffMs(message, item)) * 1_000;
    message.alone |= comesAlone(message, item, decision.retries());
    message.failures = decision.retries();
    message.unanswered = 0;
    var state = delayMicros == 0 ? State.VISIBLE : State.WAITING;
    cursor.place(message, state, null, delayMicros == 0 ? 0 : commit.nowMicros() + delayMicros);
  }

  /**
   * Whether a failed message comes alone from now on, as it may have failed only because of another
   * in its batch. That is likely if the request completes nothing, or fails the whole lease. If it
   * fails several and completes none only in this partition, just the last try is alone.
   */
  private boolean comesAlone(OpenMessage message, AckItem item, int failures) {
    if (item.retriesPerMessage() || !countsAsFailure(message) || !cursor.singlesOut()) {
      return false;
    }
    boolean nextIsLast = failures >= Math.max(1, cursor.options().retryLimit());
    return !batch.failedBatches.completesAny()
        || batch.failedBatches.contains(item, message.leaseSize)
        || (nextIsLast && batch.failedBatches.partitions().contains(item.partitionId()));
  }

  private long backoffMs(OpenMessage message, AckItem item) {
    return item.call() == null
        ? cursor.options().retryDelayMs(message.deliveries)
        : TargetRules.backoffMs(
            cursor.options(), message.deliveries, /* seed= */ commit.nowMicros() + message.offset);
  }
}
