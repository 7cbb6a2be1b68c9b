package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Seek;

/**
 * Decides where a seek puts a cursor, and which open messages it repeats or closes, by the rules of
 * {@link Seek#keeps}. Changes nothing. A seek to the end has the time {@code Long.MAX_VALUE}.
 *
 * @param handedOut the highest offset that counts as handed out after the seek
 * @param firstOffset the partition's; messages below it survive only in the group's rows
 * @param skips the seek passes messages that were never handed out
 */
record CursorSeek(Seek seek, long handedOut, long firstOffset, boolean skips) {
  static CursorSeek of(GroupCursor cursor, long newCommitted, Seek seek) {
    long firstOffset = cursor.partition.firstOffset();
    long passed = cursor.nextWanted() - 1;
    long placeAmongStored = Math.max(newCommitted, firstOffset - 1);
    long handedOut = seek.back() ? Math.min(placeAmongStored, passed) : placeAmongStored;
    return new CursorSeek(seek, handedOut, firstOffset, placeAmongStored > passed);
  }

  /** Whether a message comes again from its copy, since the seek wants it and no segment has it. */
  boolean repeats(OpenMessage message) {
    return message.offset < firstOffset
        && !message.isScheduledAfter(seek.sinceMicros())
        && message.createdAtMicros >= seek.sinceMicros();
  }

  /** Whether a message that is not {@linkplain #repeats repeated} is closed. */
  boolean closes(OpenMessage message) {
    return message.offset > handedOut
        || !seek.keeps(message.isScheduledAfter(seek.sinceMicros()), skips);
  }

  /** The offset above which the seek closes deferred messages; -1 for all of them. */
  long closesDeferredAbove() {
    // Of a seek by time, a DeferredSweep has already ended the messages that are not scheduled.
    return seek.keeps(/* scheduled= */ seek.isByTime(), skips) ? handedOut : -1;
  }
}
