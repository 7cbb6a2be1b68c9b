package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.storage.Rows.Turns;
import dev.queencell.broker.writer.jobs.OpenMessage.State;
import java.util.Objects;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Tells {@code MessageOffer} in what order a pop takes a cursor's due open messages, whether they
 * are in memory or offloaded. There are two kinds:
 *
 * <ul>
 *   <li>Messages {@linkplain #inOrder in order} go by offset, before the new ones. These are all
 *       messages of an {@code ordered} queue, and the delayed jobs of a {@code shared} one.
 *   <li>A message of a {@code shared} queue that has had a lease is {@linkplain #returned
 *       returned}. It may fail for ever, and would starve the others if it always went first. So
 *       the two kinds share each pop, and the kind that got fewer begins the next.
 * </ul>
 *
 * <p>Returned messages are served in <em>rounds</em>, by offset: if 3, 5 and 8 have returned and 3
 * fails again, it waits until 5 and 8 have had their turn. A round covers only the offsets passed
 * when it began, or else new messages that return could prolong it for ever.
 *
 * <p>{@link DeferredMessages} can be read only by due time, so they join a round once loaded. If
 * the first is a returned one, {@code loadDeferred} paces the loads: two returned messages are
 * served for each one loaded, so that neither long nor short waits fall behind. A pop that would
 * otherwise be short loads sooner.
 *
 * <p>This view is created on demand, to save heap; its state is the cursor's {@link Turns}.
 */
record DueMessages(MessageCursor cursor) {
  private static final long NONE = Long.MAX_VALUE;

  boolean anyInOrder() {
    return inOrderFrom(0) != NONE;
  }

  /** The offsets of the messages that go before new ones, and are not deferred. */
  LongStream inOrder() {
    return LongStream.iterate(inOrderFrom(0), at -> at != NONE, at -> inOrderFrom(at + 1));
  }

  private long inOrderFrom(long offset) {
    if (cursor.open.visible.isEmpty() && cursor.redeliveries.count == 0) {
      return NONE;
    }
    if (!cursor.keepsOrder()) {
      return firstFrom(offset, /* returned= */ false);
    }
    long offloaded = cursor.redeliveries.firstFrom(offset);
    var inMemory = cursor.open.after(offset - 1);
    if (inMemory == null || offloaded < inMemory.offset) {
      return offloaded;
    }
    return inMemory.state() == State.VISIBLE ? inMemory.offset : NONE; // Else it blocks the rest.
  }

  /** Whether a returned message is due, in memory or in its row. */
  boolean anyReturned() {
    return !cursor.keepsOrder() && (firstFrom(0, true) != NONE || isFirstDeferredReturned());
  }

  /** The offsets of the returned messages that are not deferred, in the order of their turns. */
  LongStream returned() {
    long next = cursor.turns.next();
    long roundEnd = cursor.turns.roundEnd();
    var nextRound = LongStream.concat(returnedIn(0, next), returnedIn(roundEnd, NONE));
    return LongStream.concat(returnedIn(next, roundEnd), nextRound);
  }

  private LongStream returnedIn(long from, long to) {
    return LongStream.iterate(firstFrom(from, true), at -> at < to, at -> firstFrom(at + 1, true));
  }

  private long firstFrom(long offset, boolean returned) {
    return Math.min(
        cursor.open.visibleFrom(offset, returned), cursor.redeliveries.firstFrom(offset, returned));
  }

  /** The messages that pops deliver again next, up to the first that needs a load. */
  Stream<OpenMessage> nextRedeliveries() {
    var offsets = cursor.keepsOrder() ? inOrder() : returned();
    return offsets.mapToObj(cursor.open::at).takeWhile(Objects::nonNull);
  }

  /** Whether a pop can take one of the messages without a load. */
  boolean isNextInMemory() {
    if (cursor.open.visible.isEmpty()) {
      return false;
    }
    if (cursor.redeliveries == OffloadedRedeliveries.NONE && !cursor.keepsOrder()) {
      return true;
    }
    return cursor.open.at(inOrderFrom(0)) != null || nextRedeliveries().findFirst().isPresent();
  }

  /** Whether the deferred message that is loaded next is a returned one, and due. */
  boolean isFirstDeferredReturned() {
    var first = cursor.deferred.dueCount() > 0 ? cursor.deferred.first() : null;
    return first != null && first.wasLeased();
  }

  /**
   * Loads the first deferred messages. Pops then take twice as many returned messages before the
   * next such load.
   */
  void loadDeferred(int messagesMax, Runnable then) {
    var turns = cursor.turns;
    cursor.turns = new Turns(turns.next(), turns.roundEnd(), 2 * messagesMax, turns.othersFirst());
    cursor.deferred.loadDue(messagesMax, then);
  }

  /** Notes how many of each kind a pop has taken, and the offset of the last returned one. */
  void served(int returned, int others, long last) {
    var turns = cursor.turns;
    boolean othersFirst = returned == others ? turns.othersFirst() : returned > others;
    int untilLoad = Math.max(0, turns.untilLoad() - returned);
    if (!anyReturned()) { // The round is over; the two constants save heap.
      cursor.turns = othersFirst && returned > 0 ? Turns.OTHERS_FIRST : Turns.START;
    } else if (returned == 0) {
      cursor.turns = new Turns(turns.next(), turns.roundEnd(), untilLoad, othersFirst);
    } else {
      boolean isSameRound = last >= turns.next() && last < turns.roundEnd();
      long roundEnd = isSameRound ? turns.roundEnd() : cursor.passed() + 1;
      cursor.turns = new Turns(last + 1, roundEnd, untilLoad, othersFirst);
    }
  }
}
