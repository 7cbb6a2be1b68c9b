package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.writer.jobs.OpenMessage.State;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.CursorTimes;
import dev.queencell.broker.writer.queue.DueTimes;
import dev.queencell.broker.writer.queue.GroupCursor;

/**
 * Works out when something next happens to a {@link MessageCursor} without a request, as when a
 * lease expires or a delay ends. The cursor sets its one wakeup by {@code planNext} after each
 * change, and the wakeup calls {@code runDue}. The other methods tell those who move idle
 * partitions and tenants out of memory whether this one may go, and when it must be back. Created
 * on demand, to save heap.
 */
record CursorSchedule(MessageCursor cursor) implements CursorTimes {
  /** The time of the next wakeup. On the way, it frees empty sets and creates the look-ahead. */
  long planNext() {
    // An overdue cursor's deadlines need no wakeup, since MessageTimeouts comes back to it.
    var nextDue = cursor.overdue ? null : cursor.open.nextDue();
    long at =
        Math.min(nextDue == null ? Long.MAX_VALUE : nextDue.dueMicros, MessageTimeouts.due(cursor));
    at = cursor.headDueMicros == 0 ? at : Math.min(at, cursor.headDueMicros);
    return Math.min(Math.min(at, deferralDueMicros()), offloadDueMicros());
  }

  /** When messages are next to be deferred, or the deferred ones reviewed. */
  private long deferralDueMicros() {
    long now = cursor.nowMicros();
    if (cursor.deferred.isIdle()) {
      cursor.deferred = DeferredMessages.NONE;
    }
    long at = cursor.deferred.dueMicros(now);
    if (!cursor.defers()) { // Such a cursor can still have deferred jobs, stored by release 3.0.
      cursor.lookAhead = null; // One left from an unordered mode would let later jobs overtake.
      return at;
    }
    if (!cursor.awaitsRead
        && !cursor.open.waiting.isEmpty()
        && MessageCursor.waitsLong(cursor.open.waiting.last(), now)) {
      at = Math.min(at, cursor.defersFromMicros);
    }
    if (cursor.lookAhead == null && cursor.options().delaysMessages()) {
      cursor.lookAhead = new LookAhead(cursor);
    }
    return cursor.lookAhead == null ? at : Math.min(at, cursor.lookAhead.dueMicros());
  }

  /** When visible messages are next to be offloaded, or the offloaded ones reviewed. */
  private long offloadDueMicros() {
    cursor.offloadsAtMicros =
        cursor.open.visible.isEmpty()
            ? Long.MAX_VALUE
            : Math.min(
                cursor.offloadsAtMicros, cursor.nowMicros() + DeferredMessages.WAIT_MICROS_MIN);
    if (cursor.redeliveries.count == 0 && !cursor.redeliveries.isReading()) {
      cursor.redeliveries = OffloadedRedeliveries.NONE;
    }
    return Math.min(cursor.offloadsAtMicros, cursor.redeliveries.dueMicros());
  }

  @Override
  public long wakeMicros() {
    if (cursor.isAtOpenLimit()) {
      return 0; // It needs its tenant in memory now: the OpenBudget keeps trying to wake it.
    }
    if (isDeferralRefused() && cursor.openCount() == cursor.deferred.count) {
      // The look-ahead's retries are no reason to keep the tenant in memory.
      return Math.min(
          cursor.lookAhead.refusedDueMicros(), cursor.deferred.dueMicros(cursor.nowMicros()));
    }
    return cursor.wakeupMicros;
  }

  void runDue(MessageTimeouts timeouts, ColdReader reader) {
    cursor.headDueMicros = cursor.headDueMicros <= cursor.nowMicros() ? 0 : cursor.headDueMicros;
    timeouts.handleDue(cursor);
    cursor.deferred.review(cursor.nowMicros());
    if (cursor.offloadsAtMicros <= cursor.nowMicros()) {
      cursor.offloaded().offloadVisible();
    }
    cursor.redeliveries.review(cursor.nowMicros());
    if (cursor.lookAhead != null) {
      cursor.lookAhead.look(reader);
    }
  }

  /** Until when nothing is delivered: a suspension, or the wait of the first message in order. */
  @Override
  public long blockedUntilMicros() {
    var first = cursor.keepsOrder() ? cursor.open.after(-1) : null;
    boolean waits =
        first != null
            && first.state() == State.WAITING
            && first.offset < cursor.redeliveries.firstFrom(0);
    return Math.max(cursor.suspension().untilMicros(), waits ? first.dueMicros : 0);
  }

  @Override
  public long delayedUntilMicros() {
    long blocked = blockedUntilMicros();
    if (blocked > cursor.nowMicros()) {
      return blocked;
    }
    return cursor.lookAhead == null ? cursor.headDueMicros : cursor.lookAhead.delayedUntilMicros();
  }

  @Override
  public boolean isDeferralRefused() {
    return cursor.lookAhead != null && cursor.lookAhead.isRefused();
  }

  @Override
  public long nextWaitingDueMicros() {
    return Math.min(
        cursor.open.waiting.isEmpty() ? Long.MAX_VALUE : cursor.open.waiting.first().dueMicros,
        cursor.deferred.upcomingMicros());
  }

  @Override
  public long nextDueOrExpiryMicros() {
    return Math.min(nextWaitingDueMicros(), cursor.deferred.expiryMicros());
  }

  /** Whether the head may be a delayed job, and the look-ahead has yet to examine or defer it. */
  private boolean isAboutToDefer() {
    return cursor.lookAhead != null
        && cursor.lookAhead.isPending()
        && !cursor.group.isBeingDeleted()
        && new DueTimes(cursor.partition).isRunningAt(cursor.nowMicros(), cursor.timeline());
  }

  @Override
  public boolean hasDue() {
    return !isDelayed() && !cursor.hasOnlyWaiting() && !isAboutToDefer();
  }

  @Override
  public boolean needsMemory() {
    return isAboutToDefer() || (cursor.openCount() > 0 && !fitsInRows());
  }

  /**
   * Whether a cursor with open messages may leave memory. Its rows must be able to rebuild it, and
   * no message may be soon due or expired. One that waits for retries leaves only if the queue has
   * too many idle partitions in memory. Outside memory even undeferred messages count towards the
   * storage quota, so a full quota keeps the cursor unless all are deferred.
   */
  private boolean fitsInRows() {
    return cursor.offloaded().isAllInRows()
        && nextDueOrExpiryMicros() > cursor.nowMicros() + GroupCursor.DUE_LEAD_MICROS
        && (startsWithJob() || cursor.partition.queue.activity.isCrowded())
        && (cursor.deferred.count >= cursor.openCount() || !cursor.lacksStorageToDefer());
  }

  /** Whether all open messages are deferred, and the first waits for a delay, not a retry. */
  private boolean startsWithJob() {
    var first = cursor.deferred.first();
    return cursor.deferred.count == cursor.openCount() && first != null && first.deliveries() == 0;
  }

  @Override
  public boolean isDelayed() {
    return delayedUntilMicros() > cursor.nowMicros();
  }
}
