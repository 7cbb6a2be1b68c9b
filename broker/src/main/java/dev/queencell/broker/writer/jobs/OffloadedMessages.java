package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.jobs.OpenMessage.State;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.QueueCharge;
import dev.queencell.broker.writer.queue.Seek;
import java.util.List;
import java.util.function.Predicate;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * Lets callers treat a cursor's two kinds of offloaded messages, {@link DeferredMessages} and
 * {@link OffloadedRedeliveries}, as one. It has no state, and is created on demand to save heap.
 *
 * <p>A seek ends such messages in two ways. The commit that moves the cursor calls {@code close},
 * which can't wait for a read, and so knows only offsets. If {@code needsSweep} says that this is
 * not enough, a {@code DeferredSweep} first reads and deletes rows, in many commits.
 */
record OffloadedMessages(MessageCursor cursor) {
  /**
   * With more open messages in a partition, a seek sweeps, to keep commits small. All groups count
   * together, so a purge sweeps all of them or none, and counts no message in both ways.
   */
  private static final int UNSWEPT_MAX = 100;

  /** A cursor built from its rows keeps so many waiting messages in memory, even over budget. */
  private static final int WAITING_REBUILT_MAX = 16;

  /** The wait until {@code offloadVisible} runs again, also if a read has prevented it. */
  private static final long OFFLOAD_PAUSE_MICROS = 20_000;

  /**
   * Whether the cursor could leave memory, and be rebuilt from the rows of its open messages. A
   * copy that is not deferred prevents that, since only the cursor's wakeup would expire it.
   */
  boolean isAllInRows() {
    return cursor.leasedCount() == 0
        && !cursor.awaitsRead
        && !cursor.overdue
        && cursor.open.waiting.size() <= WAITING_REBUILT_MAX
        && cursor.open.all().stream()
            .allMatch(message -> message.copyBytes == 0 && message.state() != State.SPENT)
        && !cursor.redeliveries.isReading()
        && !cursor.redeliveries.hasCopies()
        && cursor.deferred.isSettled();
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
    cursor.markRowDirty(message);
    cursor.deferred().add(message.toRow(cursor));
  }

  /** Offloads some visible messages whose rows are written, unless a read is under way. */
  void offloadVisible() {
    cursor.offloadsAtMicros = cursor.nowMicros() + OFFLOAD_PAUSE_MICROS;
    if (cursor.isGone() || cursor.isFetching() || cursor.redeliveries().isReading()) {
      return;
    }
    var durable = cursor.open.visible.stream().filter(message -> !message.dirty);
    for (var message : durable.limit(OpenCommit.OPEN_MESSAGES_MAX).toList()) {
      cursor.redeliveries.add(message.toRow(cursor));
      cursor.release(message);
    }
    // The plan's limit does not apply to offloaded redeliveries, so a cursor at it tries again.
    cursor.retryAtOpenLimit();
  }

  /** Whether a seek must read the deferred rows, for their due times, sizes or large number. */
  boolean needsSweep(long newCommitted, Seek seek) {
    int count = cursor.deferred.count;
    if (count == 0) {
      return false;
    }
    var move = CursorSeek.of(cursor, newCommitted, seek);
    // The number of rows that close() would keep.
    long kept = cursor.deferred.countBelow(move.closesDeferredAbove() + 1);
    // Pops may take the messages to be skipped before close() runs, which then keeps the rows.
    boolean dependsOnPops = seek.isByTime() && !seek.back() && move.skips();
    if (kept < count && !dependsOnPops) {
      // Without the rows' sizes, close() can correct the storage quota only if it ends them all.
      return kept > 0 || cursor.partition.openCount() > UNSWEPT_MAX;
    }
    // A seek back goes by offsets. Any other needs the due times, and memory has only the first.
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
    cursor.redeliveries.closeBetween(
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
