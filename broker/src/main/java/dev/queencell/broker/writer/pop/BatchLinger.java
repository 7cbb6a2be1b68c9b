package dev.queencell.broker.writer.pop;

import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import java.util.ArrayList;

/**
 * Holds a long poll back for a fuller batch, where its queue has {@code minPopWaitTime}. The hold
 * begins with the first message, and ends when the batch is full, that time is over, or the pop's
 * own wait is about to end. A group has one hold, for its first pop. Pops that don't wait, or that
 * want one message, are not held.
 */
final class BatchLinger {
  private static final long NANOS_PER_MS = 1_000_000;

  /** How long before its deadline a held pop is served with a partial batch. */
  private static final long BEFORE_END_NANOS = 20 * NANOS_PER_MS;

  /** The last hold has ended and its messages are being read, so no pop is held for them again. */
  boolean awaitsRead;

  private long untilNanos; // When minPopWaitTime is over.

  /** Marks the group for a match when the hold ends; null while no pop is held. */
  private Wakeups.Wakeup<Runnable> wakeup;

  /** Whether the pop is held, and so not served in this pass. Begins or ends the hold as needed. */
  boolean holds(WriterClock clock, Group group, PopCommand pop, long nanoTime) {
    long holdMs = group.queue.options().minPopWaitTime();
    if (holdMs == 0 || !pop.isLongPoll || pop.request.batch().messages() == 1 || awaitsRead) {
      return false;
    }
    long ready = available(group, pop);
    if (ready == 0 || ready >= pop.request.batch().messages()) {
      end();
      return false;
    }
    boolean beginsHold = wakeup == null;
    if (beginsHold) {
      untilNanos = nanoTime + holdMs * NANOS_PER_MS;
    }
    long last = pop.deadlineNanos - BEFORE_END_NANOS;
    long until = last - untilNanos < 0 ? last : untilNanos; // The earlier one, safe from overflow.
    if (until - nanoTime <= 0) {
      end();
      return false;
    }
    if (wakeup == null || until - wakeup.at < 0) { // A new first pop may end sooner.
      end();
      wakeup = clock.at(until, () -> group.consumers.wakeQueueWidePops());
    }
    return true;
  }

  /** Ends the hold of a pop that has timed out during a long commit; true when it was held. */
  boolean lastCall(GroupPops pops, PopCommand pop) {
    boolean held = wakeup != null && !pops.parked.isEmpty() && pops.parked.getFirst() == pop;
    if (held) {
      end();
    }
    return held;
  }

  /** Ends the hold; the next pop starts a new one. */
  void end() {
    awaitsRead = false;
    Wakeups.cancel(wakeup);
    wakeup = null;
  }

  /** Messages that the pop would get now, counted no further than its batch. */
  private static long available(Group group, PopCommand pop) {
    int partitionsLeft = pop.widthMax();
    long messages = 0;
    var counted = new ArrayList<GroupCursor>();
    while (group.rotation.size() > 0
        && partitionsLeft > 0
        && messages < pop.request.batch().messages()) {
      var cursor = group.rotation.first();
      counted.add(group.rotation.borrow());
      if (cursor.isReady()) {
        messages += cursor.deliverable();
        partitionsLeft--;
      }
    }
    counted.removeIf(GroupCursor::isGone);
    counted.reversed().forEach(group.rotation::putFirst);
    return messages;
  }
}
