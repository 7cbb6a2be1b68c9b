package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.engine.ReadPosition;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.jobs.OpenMessage.State;
import dev.queencell.broker.writer.queue.CursorStatus;
import java.util.Comparator;
import java.util.stream.Stream;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * Answers read-only questions about a {@link MessageCursor}, for a group's status, message lookups
 * and seeks. Most of it picks the message whose age users see as the group's lag. That is the
 * {@code Head} here, and unlike the head elsewhere in this package it may be an open message.
 */
record MessageStatus(MessageCursor cursor) implements CursorStatus {
  /** Bounds the search for a failing job. Others complete around it, so it has a low offset. */
  private static final int SEARCHED_MAX = 256;

  @Override
  public Head head() {
    return head(first());
  }

  /**
   * The open message that gives the lag, or null if the first new one does. An {@code ordered}
   * queue takes the lowest offset; a {@code shared} one the oldest due message, or the next due.
   */
  private OpenMessage first() {
    if (cursor.keepsOrder()) {
      return earlier(cursor.open.after(-1), cursor.redeliveries.first());
    }
    var deferred = cursor.deferred.firstMessage(); // A throwaway object, so it may be changed.
    var first = earlier(firstNotWaiting(), cursor.redeliveries.first());
    if (deferred != null && deferred.dueMicros <= cursor.nowMicros()) {
      deferred.become(State.VISIBLE);
      first = first == null || since(deferred) < since(first) ? deferred : first;
    }
    long newDueMicros = cursor.firstNewDueMicros();
    if (first != null) {
      boolean isNewDueLonger = newDueMicros != 0 && newDueMicros <= since(first);
      return isNewDueLonger ? null : first;
    }
    // All open messages wait. The head is the first to fall due, unless a new one is due before.
    first = cursor.open.waiting.isEmpty() ? null : cursor.open.waiting.first();
    if (first == null || (deferred != null && deferred.dueMicros < first.dueMicros)) {
      first = deferred;
    }
    return first == null || (cursor.undelivered() > 0 && newDueMicros < first.dueMicros)
        ? null
        : first;
  }

  private OpenMessage firstNotWaiting() {
    if (cursor.open.size() == cursor.open.waiting.size()) {
      return null;
    }
    var others = cursor.open.all().stream().filter(one -> one.state() != State.WAITING);
    return others.findFirst().orElse(null);
  }

  /** The message with the lower offset; either may be null. */
  private static OpenMessage earlier(OpenMessage one, OpenMessage other) {
    return one == null || (other != null && other.offset < one.offset) ? other : one;
  }

  /** When a message's lag began: at its creation, but a shared queue leaves its delay out. */
  private long since(OpenMessage message) {
    return cursor.keepsOrder()
        ? message.createdAtMicros
        : message.sinceMicros(cursor.options().delaysMessages());
  }

  /**
   * The open message with the lowest offset, such as a retry that later messages have overtaken.
   * Null if the status shows it as the head already, unless it awaits a retry in a shared queue:
   * the head then has the retry's due time, and hides its age. Of the deferred messages, only the
   * first to fall due is considered. Once a message was delivered, its age counts from creation.
   */
  @Override
  public Oldest oldestBeside(Head head) {
    var oldest =
        earlier(
            earlier(cursor.open.after(-1), cursor.redeliveries.first()),
            cursor.deferred.firstMessage());
    boolean retries = oldest != null && !cursor.keepsOrder() && awaitsRetry(oldest);
    return oldest == null || (oldest.offset == head.offset() && !retries)
        ? null
        : new Oldest(oldest.sinceMicros(/* mayBeDelayed= */ false), head(oldest));
  }

  @Override
  public Oldest mostDelivered() {
    if (cursor.keepsOrder()) {
      return null;
    }
    return Stream.concat(
            cursor.open.all().stream().limit(SEARCHED_MAX),
            Stream.of(cursor.redeliveries.first(), cursor.deferred.firstMessage()))
        .filter(message -> message != null && message.deliveries > 1)
        .max(Comparator.comparingInt(message -> message.deliveries))
        .map(message -> new Oldest(message.sinceMicros(/* mayBeDelayed= */ false), head(message)))
        .orElse(null);
  }

  private static boolean awaitsRetry(OpenMessage message) {
    return message.state() == State.WAITING && message.wasDelivered();
  }

  /** Describes an open message for the status; null stands for the first new message. */
  private Head head(OpenMessage message) {
    if (message == null) {
      return Head.undelivered(cursor.nextWanted(), cursor.isLimited());
    }
    long leftNanos = Math.max(0, message.dueMicros - cursor.nowMicros()) * 1_000;
    boolean leased = message.state() == State.LEASED;
    boolean wasDelayed =
        message.state() == State.WAITING || (message.deferred && message.deliveries == 0);
    return new Head(
        message.offset,
        /* dueMicros= */ wasDelayed && !cursor.keepsOrder() ? message.dueMicros : 0,
        since(message),
        leased
            ? new Hold(message.leaseId, message.holder, message.leasedAtMicros, leftNanos)
            : Hold.NONE,
        message.deliveries,
        message.failures,
        /* retryInNanos= */ awaitsRetry(message) ? leftNanos : 0,
        // When a postponement ends. Only postponing leaves a delivered message with 0 deliveries.
        message.deliveries == 0 && message.wasDelivered() ? message.dueMicros : 0,
        cursor.isLimited());
  }

  @Override
  public void addOpenOffsets(Roaring64NavigableMap offsets) {
    cursor.open.below(Long.MAX_VALUE).forEach(offsets::addLong);
    cursor.offloaded().addOffsetsTo(offsets);
  }

  @Override
  public long passedByPops() {
    return Math.min(cursor.beforeLookAhead, cursor.passed());
  }

  @Override
  public boolean mayGiveUp(long offset) {
    // Of the new messages only the first, since passing a later one would complete those before it.
    return offset == cursor.nextWanted() || cursor.isOpen(offset);
  }

  @Override
  public Deliveries deliveriesOf(Segment segment, long offset) {
    var message = cursor.open.at(offset);
    return message == null
        ? CursorStatus.super.deliveriesOf(segment, offset)
        : new Deliveries(
            message.deliveries,
            message.firstDeliveredMicros,
            message.leaseId,
            message.createdAtMicros);
  }

  @Override
  public int failuresOf(long offset) {
    return cursor.open.at(offset) == null ? 0 : cursor.open.at(offset).failures;
  }

  @Override
  public ReadPosition position() {
    var inRowsAlone = new Roaring64NavigableMap(false, false);
    cursor.offloaded().addOffsetsTo(inRowsAlone);
    var offsets = new long[cursor.open.size()];
    var heldUntilMicros = new long[offsets.length];
    int at = 0;
    for (var message : cursor.open.all()) {
      offsets[at] = message.offset;
      heldUntilMicros[at++] =
          message.isHeld(cursor.nowMicros()) ? cursor.timeline().wallMicros(message.dueMicros) : 0;
    }
    return new ReadPosition.Open(
        cursor.group.name, cursor.passed(), offsets, heldUntilMicros, inRowsAlone::contains);
  }

  @Override
  public boolean wasDelivered() {
    return cursor.wasDelivered();
  }

  @Override
  public long deferredDueMicros() {
    return cursor.deferred.dueCount() > 0 ? cursor.deferred.first().dueAtMicros() : Long.MAX_VALUE;
  }

  @Override
  public JobState stateAt(long offset, JobState undelivered, long nowMicros) {
    if (!cursor.isOpen(offset)) {
      return cursor.hasCompleted(offset) ? JobState.FINISHED : undelivered;
    }
    var message = cursor.open.at(offset);
    if (message == null) {
      return null;
    }
    // A spent message is about to become a dead letter, and no retry follows.
    boolean leased = message.state() == State.LEASED || message.state() == State.SPENT;
    return JobState.open(
        leased, message.wasDelivered(), message.deliveries, message.dueMicros, nowMicros);
  }
}
