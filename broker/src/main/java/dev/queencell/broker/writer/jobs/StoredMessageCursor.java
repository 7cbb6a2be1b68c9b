package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.OpenKey;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.Turns;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.storage.journal.LeaseLog;
import dev.queencell.broker.writer.jobs.OpenMessage.State;
import dev.queencell.broker.writer.jobs.OpenMessage.Stored;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.StateInput;
import dev.queencell.broker.writer.queue.StateOutput;
import dev.queencell.broker.writer.queue.StoredCursor;
import java.util.HashMap;
import java.util.List;

/**
 * Writes a cursor's open messages to their rows, and rebuilds the cursor when it returns to memory.
 * After a crash there are only the rows, which by then include the logged leases. An idle queue
 * that is unloaded in good order also gets a <em>saved state</em>, with what only memory knew, such
 * as who holds each lease. The order of the values in {@link #save} is a stored format, which
 * {@link #restore} follows.
 *
 * <p>A tenant's load calls {@code load} for the cursor's row, then either {@code restore}, if a
 * state was saved, or {@code load} for each open row, and last {@code loaded}. An idle partition
 * may also leave memory alone. It is read back detached, by {@link #loadDetached}, and gets {@link
 * #attach} only if it is to stay, as for a pop and not for a listing.
 */
record StoredMessageCursor(MessageCursor cursor) implements StoredCursor {
  @Override
  public void load(CursorRow row) {
    var state = row.messageState();
    cursor.handedOut = state.handedOut();
    cursor.beforeLookAhead = // The row has the offset after it, so that -1 can stand for none.
        state.firstDeferredAhead() < 0 ? Long.MAX_VALUE : state.firstDeferredAhead() - 1;
    cursor.turns = state.turns().equals(Turns.START) ? Turns.START : state.turns(); // Saves heap.
  }

  /** The bytes that count towards the quota while the cursor is out of memory. */
  @Override
  public long deferredBytes() {
    long others = (long) cursor.openCount() - cursor.deferred.count; // They too are then only rows.
    return others * DeferredMessages.ROW_OVERHEAD_BYTES + cursor.deferred.bytes;
  }

  /** Loads the recent deliveries for the rate limit; the next {@code settle} charges their heap. */
  @Override
  public void load(RateRow row, long nowMicros) {
    cursor.rate = PartitionRate.load(row.log(), nowMicros);
  }

  @Override
  public void loaded(boolean wasSaved) {
    if (wasSaved) {
      cursor.settle();
    } else {
      cursor.reconsider();
    }
  }

  /** Stores the changed messages; unless it may log, it also gives all logged ones their rows. */
  void write(List<OpenMessage> unwritten, Commit rows, boolean mayLog) {
    for (var message : unwritten) {
      message.dirty = false;
      write(message, rows, mayLog);
    }
    if (!mayLog && cursor.loggedLeases > 0) {
      for (var message : cursor.open.all()) {
        if (message.stored == Stored.IN_LOG) {
          write(message, rows, /* mayLog= */ false);
        }
      }
    }
  }

  private void write(OpenMessage message, Commit rows, boolean mayLog) {
    var before = message.stored;
    if (before == Stored.IN_LOG) {
      rows.leases.end(cursor.partition.id, cursor.group.id, message.offset, message.offset);
      cursor.loggedLeases--;
    }
    if (message.state() == State.CLOSED) {
      if (before == Stored.IN_ROW) {
        rows.open.closed.add(new OpenKey(cursor.partition.id, cursor.group.id, message.offset));
      }
      return;
    }
    var row = message.toRow(cursor);
    // One commit of a checkpoint may have to write all that a cursor has logged.
    boolean hasRoom = cursor.loggedLeases < OpenCommit.OPEN_MESSAGES_MAX;
    if (before == Stored.NOWHERE && mayLog && hasRoom && LeaseLog.isFirstLease(row)) {
      rows.leases.add(row);
      cursor.loggedLeases++;
      message.stored = Stored.IN_LOG;
    } else {
      (before == Stored.IN_ROW ? rows.open.changed : rows.open.opened).add(row);
      message.stored = Stored.IN_ROW;
    }
  }

  /** Loads a row with its tenant. Deferred and visible messages stay outside memory. */
  @Override
  public void load(OpenRow row, long nowMicros) {
    if (row.deferred()) {
      cursor.deferred().add(row);
    } else if (isVisible(row, nowMicros)) {
      cursor.redeliveries().add(row);
    } else {
      keep(row, nowMicros);
    }
  }

  /** Whether a pop may take it: it is unleased, and due or still has an expired lease's id. */
  private static boolean isVisible(OpenRow row, long nowMicros) {
    boolean hasLease = row.leaseHigh() != 0 || row.leaseLow() != 0;
    return !row.leased() && (row.dueAtMicros() <= nowMicros || hasLease);
  }

  /**
   * Loads a detached cursor's open rows; none is leased, or the cursor would have stayed in memory.
   * A seek or a purge has closed the {@code ended} ones meanwhile, and {@link #attach} deletes
   * them. Messages due before {@code waitingFromMicros} count as visible. That is the first due
   * time that lay ahead when the cursor left, so the same messages wait as in the queue's totals.
   */
  @Override
  public void loadDetached(List<OpenRow> kept, List<OpenRow> ended, long waitingFromMicros) {
    var deferred = kept.stream().filter(OpenRow::deferred).toList();
    if (!deferred.isEmpty() || !ended.isEmpty()) {
      cursor.deferred().restoreDetached(deferred, ended, waitingFromMicros);
    }
    for (var row : kept) {
      if (!row.deferred()) {
        var message = new OpenMessage(row);
        if (row.dueAtMicros() < waitingFromMicros) {
          message.become(State.VISIBLE);
        }
        cursor.open = cursor.open.size() == 0 ? new OpenMessages() : cursor.open;
        cursor.open.add(message);
        cursor.open.list(message);
      }
    }
  }

  @Override
  public void attach() {
    StoredCursor.super.attach();
    if (cursor.deferred != DeferredMessages.NONE) {
      cursor.deferred.attach();
    }
    var uncharged = cursor.open;
    cursor.open = OpenMessages.NONE;
    for (var message : uncharged.all()) {
      if (cursor.hasHeapToLoad()) {
        keep(message.toRow(cursor), cursor.nowMicros());
      } else {
        load(message.toRow(cursor), cursor.nowMicros());
      }
    }
  }

  /** Takes a row into memory; its deadline is capped, in case the wall clock has gone back. */
  OpenMessage keep(OpenRow row, long nowMicros) {
    var message = new OpenMessage(row);
    if (message.state() == State.LEASED) {
      long latest = nowMicros + Limits.LEASE_SECONDS_MAX * MessageCursor.MICROS;
      message.dueMicros = Math.min(message.dueMicros, latest);
    } else if (isVisible(row, nowMicros)) {
      message.become(State.VISIBLE);
    } else if (row.deferred()) {
      // It stays a while: a transaction that acknowledges several must find them all in memory.
      cursor.defersFromMicros = nowMicros + DeferredMessages.WAIT_MICROS_MIN;
    }
    cursor.keep(message);
    return message;
  }

  @Override
  public boolean hasStateToSave() {
    return StoredCursor.super.hasStateToSave()
        || cursor.openCount() > 0
        || cursor.headDueMicros != 0
        || (cursor.lookAhead != null && cursor.wasDelivered())
        || cursor.firstNewDueMicros() != 0;
  }

  @Override
  public void save(StateOutput out) {
    StoredCursor.super.save(out);
    out.each(
        cursor.open.all(),
        message ->
            out.optional(message.holder, out::caller)
                .row(message.toRow(cursor))
                .number(message.popNumber)
                .flag(message.state() == State.VISIBLE));
    cursor.deferred.save(out);
    cursor.redeliveries.save(out);
    out.optional(cursor.lookAhead, _ -> cursor.lookAhead.save(out));
    out.number(cursor.headDueMicros)
        .number(cursor.defersFromMicros)
        .number(cursor.offloadsAtMicros);
  }

  @Override
  public void restore(StateInput in) {
    StoredCursor.super.restore(in);
    var holders = new HashMap<Caller, Caller>(); // Equal holders share one object.
    in.each(() -> {
      var holder = in.optional(() -> holders.computeIfAbsent(in.caller(), same -> same));
      var message = new OpenMessage(in.row());
      message.holder = holder;
      message.popNumber = in.number();
      if (in.flag()) {
        message.become(State.VISIBLE);
      }
      cursor.keep(message);
    });
    boolean hasDeferred = in.flag();
    if (hasDeferred) {
      cursor.deferred().restore(in);
    }
    boolean hasRedeliveries = in.flag();
    if (hasRedeliveries) {
      cursor.redeliveries().restore(in);
    }
    cursor.lookAhead = in.optional(() -> new LookAhead(cursor).restore(in));
    cursor.headDueMicros = in.number();
    cursor.defersFromMicros = in.number();
    cursor.offloadsAtMicros = in.number();
    // One step of a load sets the wakeups of all cursors, so that they fire in their usual order.
    cursor.settle();
  }
}
