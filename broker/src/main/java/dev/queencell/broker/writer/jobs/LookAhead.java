package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.StateInput;
import dev.queencell.broker.writer.queue.StateOutput;

/**
 * Defers the long-delayed messages at a {@code shared} cursor's head, without waiting for a pop. A
 * group's lag is the age of its oldest due message. If the head is a job for tomorrow and nobody
 * pops, only this class gets past it, to the due messages behind it.
 *
 * <p>The cursor's wakeup runs each {@link #look}, which reads the head's segment and defers jobs.
 * It <em>stops</em> at a message that is due soon, and no look is needed until the head moves. It
 * tries again later if the {@link OpenBudget} throttles it, or <em>refuses</em> because the quota
 * or the disk is full. {@code CursorSchedule} asks it whether the cursor may leave memory.
 */
final class LookAhead {
  /** The usual pause after a look: about one commit, so that reported lag follows a pop at once. */
  private static final long LOOK_MICROS = 5_000;

  /** After so many looks in a row have missed the cache, the pause is a second. */
  private static final int MISSES_MAX = 8;

  private final MessageCursor cursor;

  private long stoppedAt = -1; // The head at which the last look has stopped, or -1.
  private long stoppedAtDueMicros; // When that message is due.

  private long refusedAt = -1; // The head that a full quota or disk kept from being deferred.
  private long refusedDueMicros; // When that message is due.

  private long nextMicros; // No look begins before this time.
  private boolean reading;
  private int misses; // The looks in a row whose segment was not in memory.

  LookAhead(MessageCursor cursor) {
    this.cursor = cursor;
  }

  /** When the next look is due; {@link Long#MAX_VALUE} while the head is known or unreadable. */
  long dueMicros() {
    if (reading
        || isBlocked()
        || cursor.nextWanted() >= cursor.partition.sealedEnd()
        || cursor.nextWanted() == stoppedAt) {
      return Long.MAX_VALUE;
    }
    return nextMicros;
  }

  /** Whether the head has yet to be looked at, or its deferral is only throttled. */
  boolean isPending() {
    return refusedDueMicros() == 0 && (reading || dueMicros() != Long.MAX_VALUE);
  }

  /** When the head is due if its deferral was refused; else 0. */
  long refusedDueMicros() {
    return cursor.nextWanted() == refusedAt ? refusedDueMicros : 0;
  }

  /** Whether the head is a job that neither a look nor a pop could set aside. */
  boolean isRefused() {
    // A pop may still set the job aside in memory; if it can't, it sets cursor.headDueMicros.
    return refusedDueMicros() > cursor.nowMicros() && cursor.headDueMicros != 0;
  }

  /** No new message is due before this time, as far as pops or looks have found out. */
  long delayedUntilMicros() {
    return Math.max(cursor.headDueMicros, isRefused() ? refusedDueMicros : headDueMicros());
  }

  private boolean isBlocked() {
    // A change of mode may end the deferring during a read.
    return cursor.isGone() || cursor.isFetching() || cursor.group.isSeeding() || !cursor.defers();
  }

  /** The head's due time if a look has stopped there, else 0. Pops don't wait for this time. */
  long headDueMicros() {
    return cursor.nextWanted() == stoppedAt ? stoppedAtDueMicros : 0;
  }

  /** Has the head looked at again, since a seek or new options may have changed the result. */
  void forget() {
    stoppedAt = -1;
    refusedAt = -1;
  }

  void look(ColdReader reader) {
    long nowMicros = cursor.nowMicros();
    if (dueMicros() > nowMicros) {
      return;
    }
    long head = cursor.nextWanted();
    var cached = cursor.segmentAt(head);
    misses = cached == null ? Math.min(misses + 1, MISSES_MAX) : 0;
    nextMicros = nowMicros + (misses < MISSES_MAX ? LOOK_MICROS : MessageCursor.MICROS);
    if (cached != null) {
      passDelayed(cached);
      return;
    }

    int seeksBefore = cursor.seekCount();
    reading = true;
    reader.segmentAt(
        cursor.partition,
        head,
        found -> {
          reading = false;
          if (cursor.seekCount() == seeksBefore && cursor.nextWanted() == head) {
            afterRead(reader, head, found.isEmpty() ? null : found.getFirst());
          }
          cursor.settle();
        });
  }

  private void afterRead(ColdReader reader, long head, Segment found) {
    if (found == null || !found.holds(head)) {
      stopAt(head, 0); // Retention has deleted it, which the next pop deals with.
      return;
    }
    passDelayed(found);
    if (cursor.group.rotation.isChosen(cursor)
        && !isBlocked()
        && found.holds(cursor.nextWanted())) {
      // Spares the pop that is about to come here a second read.
      reader.cache(cursor.partition, found);
    }
  }

  private void stopAt(long offset, long dueMicros) {
    stoppedAt = offset;
    stoppedAtDueMicros = dueMicros;
  }

  /** Defers the segment's messages from the head on, while they have long delays of their own. */
  private void passDelayed(Segment segment) {
    if (isBlocked()) {
      return;
    }
    long now = cursor.nowMicros();
    long queueDelayMicros = Visibility.delayMicros(cursor.options());
    var walk = new Segment.Walk();
    for (long next = cursor.nextWanted(); next < segment.end(); next++) {
      var frame = walk.frameAt(segment, next);
      long delayMicros = frame.delaySeconds() * MessageCursor.MICROS;
      long due =
          cursor.ageFrom(segment.createdAtMicros()) + Math.max(delayMicros, queueDelayMicros);
      if (delayMicros <= queueDelayMicros || due <= now + DeferredMessages.WAIT_MICROS_MIN) {
        stopAt(next, due); // It is due soon, or no later message can be due before it.
        return;
      }
      var deferral = cursor.requestDeferral(frame.sizeBytes());
      refusedAt = deferral == OpenBudget.Deferral.NO ? next : -1;
      refusedDueMicros = due;
      if (deferral != OpenBudget.Deferral.NOW) {
        nextMicros = now + deferral.pauseMicros;
        return;
      }
      var message = new OpenMessage(next, TransactionKey.of(frame), segment.createdAtMicros());
      message.dueMicros = due;
      cursor.offloaded().addDeferred(message, walk.only(segment, next));
      // No pop has reached this job, so a seek to it must not count as going back. pass() resets
      // beforeLookAhead, which decides that, so the field is restored below.
      long before = Math.min(cursor.beforeLookAhead, cursor.passed());
      cursor.headDueMicros = 0;
      cursor.pass(next);
      cursor.beforeLookAhead = before;
    }
    nextMicros = now;
  }

  void save(StateOutput out) {
    out.number(stoppedAt).number(stoppedAtDueMicros).number(nextMicros);
    out.number(refusedAt).number(refusedDueMicros);
  }

  LookAhead restore(StateInput in) {
    stopAt(in.number(), in.number());
    nextMicros = in.number();
    refusedAt = in.number();
    refusedDueMicros = in.number();
    return this;
  }
}
