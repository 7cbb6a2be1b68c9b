package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.writer.queue.ColdReader;

/**
 * Computes when the one wakeup of a {@link MessageCursor} fires next, and runs what is then due:
 * expires leases and delays, moves open messages out of memory, <em>reviews</em> those that are out
 * (counts the due ones, and expires old ones), and defers delayed new ones ({@link LookAhead}). It
 * has no state and is created on demand, so it costs no lasting heap.
 */
record CursorSchedule(MessageCursor cursor) {
  /**
   * Returns the earliest time at which something changes by itself; {@link Long#MAX_VALUE} for
   * never. Also drops the cursor's empty sets of offloaded messages, and starts its look-ahead.
   */
  long planNext() {
    var nextDue = cursor.overdue ? null : cursor.open.nextDue();
    long at =
        Math.min(nextDue == null ? Long.MAX_VALUE : nextDue.dueMicros, MessageTimeouts.due(cursor));
    at = cursor.headDueMicros == 0 ? at : Math.min(at, cursor.headDueMicros);
    at = cursor.defers() ? Math.min(at, deferralDueMicros()) : at;
    return Math.min(at, offloadDueMicros());
  }

  /** When messages are next to be deferred, or the deferred ones reviewed. */
  private long deferralDueMicros() {
    long now = cursor.nowMicros();
    if (cursor.deferred != null && cursor.deferred.isIdle()) {
      cursor.deferred = null;
    }
    long at = cursor.deferred == null ? Long.MAX_VALUE : cursor.deferred.dueMicros(now);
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
    if (cursor.redeliveries != null
        && cursor.redeliveries.count == 0
        && !cursor.redeliveries.isReading()) {
      cursor.redeliveries = null;
    }
    return cursor.redeliveries == null
        ? cursor.offloadsAtMicros
        : Math.min(cursor.offloadsAtMicros, cursor.redeliveries.dueMicros());
  }

  /** When the cursor next needs its tenant in memory, given the time of its wakeup. */
  long wakeMicros(long wakeupMicros) {
    if (cursor.isAtOpenLimit()) {
      return 0;
    }
    if (cursor.isDeferralRefused() && cursor.openCount() == cursor.offloaded().deferredCount()) {
      // The look-ahead's retries are no reason to keep the tenant in memory.
      return Math.min(
          cursor.lookAhead.refusedDueMicros(),
          cursor.deferred == null ? Long.MAX_VALUE : cursor.deferred.dueMicros(cursor.nowMicros()));
    }
    return wakeupMicros;
  }

  /** Does all that is due; the caller settles the cursor. */
  void runDue(MessageTimeouts timeouts, ColdReader reader) {
    cursor.headDueMicros = cursor.headDueMicros <= cursor.nowMicros() ? 0 : cursor.headDueMicros;
    timeouts.begin(cursor);
    if (cursor.deferred != null) {
      cursor.deferred.review(cursor.nowMicros());
    }
    if (cursor.offloadsAtMicros <= cursor.nowMicros()) {
      cursor.offloaded().offloadVisible();
    }
    if (cursor.redeliveries != null) {
      cursor.redeliveries.review(cursor.nowMicros());
    }
    if (cursor.lookAhead != null) {
      cursor.lookAhead.look(reader);
    }
  }
}
