package dev.queencell.broker.writer.paging;

import dev.queencell.broker.writer.queue.GroupCursor;

/** The two cursors of a group's paged-out backlog that stay in memory for the group's status. */
final class Samples {
  /** The cursor that was last paged in for the backlog, or null. It gives the lag an age. */
  GroupCursor lagging;

  /** The cursor whose deferred message falls due next, or null; and when that is. */
  private GroupCursor nextDue;

  private long nextDueMicros;

  boolean has(GroupCursor cursor) {
    return cursor.equals(lagging) || cursor.equals(nextDue());
  }

  /** Whether another sample is needed: there is none, it has left, or it has nothing due. */
  boolean lacksLagging() {
    return lagging == null || lagging.isGone() || lagging.hasOnlyWaiting();
  }

  /** The cursor that is due next; null if unknown, gone, or its due time has changed. */
  GroupCursor nextDue() {
    return nextDue == null
            || nextDue.isGone()
            || nextDue.times().nextWaitingDueMicros() != nextDueMicros
        ? null
        : nextDue;
  }

  void setNextDue(GroupCursor cursor) {
    nextDue = cursor;
    nextDueMicros = cursor.times().nextWaitingDueMicros();
  }

  /** Notes a paged-out deferred message; if it is due sooner, the next due one is unknown again. */
  void pagedOutUntil(long dueMicros) {
    nextDue = dueMicros < nextDueMicros ? null : nextDue;
  }
}
