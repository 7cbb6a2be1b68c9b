package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.writer.jobs.OpenMessage.State;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.QueueCharge;
import dev.queencell.broker.writer.queue.Seek;
import java.util.List;
import java.util.function.Predicate;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * A view of a cursor's {@link DeferredMessages} and {@link OffloadedRedeliveries}: moves them out
 * of memory, loads them again, and applies seeks to them. Created on demand, to save heap.
 *
 * <p>A seek first asks {@code needsSweep}. A {@code DeferredSweep} then reads and deletes the rows
 * that it ends, in many commits. Last, the <em>move</em> of the cursor calls {@code close}, which
 * reads no row, and so learns neither due times nor bytes. Pops may come in between.
 */
record OffloadedMessages(MessageCursor cursor) {
  /**
   * With more open messages in a partition, a seek ends deferred ones by a sweep, to keep commits
   * small. The bound covers all groups, so that a purge counts no copy twice.
   */
  private static final int UNSWEPT_MAX = 100;

  /** A cursor built from its rows keeps so many waiting messages in memory, even over budget. */
  private static final int WAITING_REBUILT_MAX = 16;

  /** The wait between two steps of offloading, and for the end of a read. */
  private static final long OFFLOAD_PAUSE_MICROS = 20_000;

  /**
   * Whether the open messages can be rebuilt from their rows alone. A copy that is not deferred
   * needs the cursor's wakeup to expire.
   */
  boolean isAllInRows() {
    return cursor.processing() == 0
        && !cursor.awaitsRead
        && !cursor.overdue // No passed deadline waits for a later commit.
        && cursor.open.waiting.size() <= WAITING_REBUILT_MAX
        && cursor.open.all().stream()
            .allMatch(message -> message.copyBytes == 0 && message.state() != State.SPENT)
        && !cursor.redeliveries.isReading()
        && !cursor.redeliveries.hasCopies()
        && cursor.deferred.isSettled(); // No read of deferred rows is under way or needed.
  }

  /** Whether an offloaded redelivery must be delivered before new messages. */
  boolean anyBeforeNew() {
    return cursor.keepsOrder()
        ? cursor.redeliveries.count > 0
        : cursor.redeliveries.firstFrom(0, /* returned= */ false) != Long.MAX_VALUE;
  }

  /** Whether an open message is only in its row, and must be loaded before it can change. */
  boolean contains(long offset) {
    return cursor.deferred.contains(offset) || cursor.redeliveries.contains(offset);
  }

  void addOffsetsTo(Roaring64NavigableMap offsets) {
    cursor.deferred.addOffsetsTo(offsets);
    cursor.redeliveries.addOffsetsTo(offsets);
  }

  /** Loads the redeliveries among some messages, or else the deferred ones; one kind in a call. */
  void loadAt(List<Long> offsets, Runnable then) {
    if (offsets.stream().anyMatch(cursor.redeliveries::contains)) {
      cursor.redeliveries.loadAt(offsets, then);
    } else {
      cursor.deferred().loadAt(offsets, then);
    }
  }

  /** Loads the first message of each transaction key, of both kinds, in one read after another. */
  void loadByKeys(List<TransactionKey> keys, Runnable then) {
    var highs = keys.stream().map(TransactionKey::high).toList();
    var lows = keys.stream().map(TransactionKey::low).toList();
    Runnable ofRedeliveries = () -> cursor.redeliveries().loadByKeys(highs, lows, then);
    if (cursor.deferred.count == 0) {
      ofRedeliveries.run();
    } else {
      cursor.deferred.loadByKeys(
          highs, lows, cursor.redeliveries.count == 0 ? then : ofRedeliveries);
    }
  }

  /** Opens a new message whose due time is set, and defers it. */
  void addDeferred(OpenMessage message, Segment content) {
    message.become(State.WAITING);
    message.openedAtMicros = cursor.nowMicros();
    message.copyBytes = content.frames().length;
    cursor.writeCopy(message.offset, content);
    storeDeferred(message);
  }

  /** Defers a waiting message that has a copy, and is not in memory. */
  void storeDeferred(OpenMessage message) {
    message.deferred = true;
    cursor.changed(message); // The open commit writes its row.
    cursor.deferred().add(message.toRow(cursor));
  }

  /** Offloads some visible messages whose rows are written, unless a read is under way. */
  void offloadVisible() {
    cursor.offloadsAtMicros = cursor.nowMicros() + OFFLOAD_PAUSE_MICROS;
    if (cursor.gone() || cursor.fetching() || cursor.redeliveries().isReading()) {
      return;
    }
    var durable = cursor.open.visible.stream().filter(message -> !message.dirty);
    for (var message : durable.limit(OpenCommit.OPEN_MESSAGES_MAX).toList()) {
      cursor.redeliveries.add(message.toRow(cursor));
      cursor.release(message);
    }
    // Offloaded redeliveries ignore the plan's limit, so a cursor at the limit tries again.
    cursor.retryAtOpenLimit();
  }

  /** Whether a seek must read the deferred rows, because {@link #close} would not be exact. */
  boolean needsSweep(long newCommitted, Seek seek) {
    int count = cursor.deferred.count;
    if (count == 0) {
      return false;
    }
    var move = CursorSeek.of(cursor, newCommitted, seek);
    // The seek's move calls close(), which keeps so many rows and ends the others without a read.
    long kept = cursor.deferred.countBelow(move.closesDeferredAbove() + 1);
    // A pop before the move can leave the seek nothing to skip, and the move then keeps the rows.
    boolean dependsOnPops = seek.isByTime() && !seek.back() && move.skips();
    if (kept < count && !dependsOnPops) {
      // The bytes that count towards the quota are then right only if it ends all of them.
      return kept > 0 || cursor.partition.openCount() > UNSWEPT_MAX;
    }
    // Unless the seek goes back, only a row tells whether its message stays; memory has the first.
    boolean isOnlyRowKept =
        count == 1
            && cursor.deferred.isSettled()
            && !seek.ends(cursor.deferred.first(), move.handedOut() + 1, /* skips= */ false);
    return !seek.back() && !isOnlyRowKept;
  }

  /** Closes the messages that a seek ends. {@code hasRow} is false for one not yet written. */
  void close(CursorSeek move, Predicate<Long> hasRow) {
    // Of a seek by time, a DeferredSweep decides on the messages whose segments are gone.
    long from = move.seek().isByTime() ? move.firstOffset() : 0;
    cursor.redeliveries.closeBetween( // A seek back keeps those up to its new position.
        move.seek().back() ? move.handedOut() + 1 : from, Long.MAX_VALUE);
    if (cursor.deferred != DeferredMessages.NONE) {
      cursor.deferred.closeAbove(move.closesDeferredAbove(), hasRow);
    }
  }

  /** Forgets all messages, and writes nothing. */
  void clear() {
    if (cursor.deferred != DeferredMessages.NONE) {
      cursor.deferred.clear();
    }
    if (cursor.redeliveries != OffloadedRedeliveries.NONE) {
      cursor.redeliveries.clear();
    }
  }

  long heapBytes() {
    return (cursor.deferred.count == 0 ? 0 : QueueCharge.DEFERRED_BYTES)
        + cursor.redeliveries.heapBytes();
  }
}
