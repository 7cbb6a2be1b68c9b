package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.writer.jobs.OpenMessage.State;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.CursorTimes;
import dev.queencell.broker.writer.queue.DueTimes;
import dev.queencell.broker.writer.queue.GroupCursor;

/**
 * Plans the one wakeup of a {@link MessageCursor}, and runs what is then due. It also tells when
 * the cursor's tenant must be in memory ({@code wakeMicros}), whether its partition must stay there
 * ({@code needsMemory}) or is of use to pops ({@code hasDue}), and whether its backlog must wait
 * ({@code isDelayed}). Created on demand, to save heap.
 */
record CursorSchedule(MessageCursor cursor) implements CursorTimes {
  /** When something next changes by itself. Also drops empty sets, and starts the look-ahead. */
  long planNext() {
    // The next lease or wait to end. MessageTimeouts itself comes back to an overdue cursor.
    var nextDue = cursor.overdue ? null : cursor.open.nextDue();
    long at = // MessageTimeouts adds the times of dead letters and copies.
        Math.min(nextDue == null ? Long.MAX_VALUE : nextDue.dueMicros, MessageTimeouts.due(cursor));
    at = cursor.headDueMicros == 0 ? at : Math.min(at, cursor.headDueMicros);
    at = cursor.defers() ? Math.min(at, deferralDueMicros()) : at;
    return Math.min(at, offloadDueMicros());
  }

  /** When messages are next to be deferred, or the deferred ones reviewed. */
  private long deferralDueMicros() {
    long now = cursor.nowMicros();
    if (cursor.deferred.isIdle()) {
      cursor.deferred = DeferredMessages.NONE; // Frees its heap.
    }
    long at = cursor.deferred.dueMicros(now);
    if (!cursor.awaitsRead // MessageTimeouts reads one batch at a time.
        && !cursor.open.waiting.isEmpty()
        && MessageCursor.waitsLong(cursor.open.waiting.last(), now)) {
      at = Math.min(at, cursor.defersFromMicros); // If that has passed, it defers at once.
    }
    if (cursor.lookAhead == null && cursor.options().delaysMessages()) {
      cursor.lookAhead = new LookAhead(cursor);
    }
    return cursor.lookAhead == null ? at : Math.min(at, cursor.lookAhead.dueMicros());
  }

  /** When visible messages are next to be offloaded, or the offloaded ones reviewed. */
  private long offloadDueMicros() {
    cursor.offloadsAtMicros = // Pops get a few seconds from when the first became visible.
        cursor.open.visible.isEmpty()
            ? Long.MAX_VALUE
            : Math.min(
                cursor.offloadsAtMicros, cursor.nowMicros() + DeferredMessages.WAIT_MICROS_MIN);
    if (cursor.redeliveries.count == 0 && !cursor.redeliveries.isReading()) {
      cursor.redeliveries = OffloadedRedeliveries.NONE;
    }
    return Math.min(cursor.offloadsAtMicros, cursor.redeliveries.dueMicros());
  }

  /** When the cursor next needs its tenant in memory; 0 for at once. */
  @Override
  public long wakeMicros() {
    if (cursor.isAtOpenLimit()) {
      return 0; // The OpenBudget keeps trying to wake it.
    }
    if (isDeferralRefused() && cursor.openCount() == cursor.deferred.count) {
      // The look-ahead's retries are no reason to keep the tenant in memory.
      return Math.min(
          cursor.lookAhead.refusedDueMicros(), cursor.deferred.dueMicros(cursor.nowMicros()));
    }
    return cursor.wakeupMicros;
  }

  /** Does all that is due; the caller settles the cursor. */
  void runDue(MessageTimeouts timeouts, ColdReader reader) {
    cursor.headDueMicros = cursor.headDueMicros <= cursor.nowMicros() ? 0 : cursor.headDueMicros;
    timeouts.begin(cursor); // Ends leases and waits; starts dead letters, deferrals or copies.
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

  /** No new message is delivered before this time; 0 if nothing is known. */
  @Override
  public long delayedUntilMicros() {
    long blocked = blockedUntilMicros();
    if (blocked > cursor.nowMicros()) {
      return blocked;
    }
    return cursor.lookAhead == null ? cursor.headDueMicros : cursor.lookAhead.delayedUntilMicros();
  }

  /** Whether a full quota or disk keeps the first new job, not yet due, from being deferred. */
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

  /** Whether the head may be a delayed job, and so counts as not due until a look has decided. */
  private boolean isAboutToDefer() {
    return cursor.lookAhead != null
        && cursor.lookAhead.isPending()
        && !cursor.group.isBeingDeleted()
        && new DueTimes(cursor.partition).isRunningAt(cursor.nowMicros(), cursor.timeline());
  }

  /** Whether some message may be due: not all are known to wait for a delay or a retry. */
  @Override
  public boolean hasDue() {
    return !isDelayed() && !cursor.isWaiting() && !isAboutToDefer();
  }

  @Override
  public boolean needsMemory() {
    return isAboutToDefer() || (cursor.openCount() > 0 && !fitsInRows());
  }

  /**
   * Whether the cursor may leave memory: its rows can rebuild it, and no message is soon due or
   * expired. Retries keep it there unless its queue is <em>crowded</em> with idle partitions.
   * Outside memory even undeferred messages count towards the quota, so they stay while it is full.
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
