package dev.queencell.broker.writer.queue;

import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.RetryRow;
import java.util.List;

/**
 * The part of a cursor that rebuilds it from the database, so that loaders need not know its way of
 * delivery. {@code StoredSpan} and {@code StoredMessageCursor} implement it; each overrides the
 * {@code load} methods for the kinds of rows that it writes.
 *
 * <p>A tenant's load calls {@code takeRevision}, {@code load} for each row, {@code restore} if a
 * state was saved, and {@code loaded}. A {@linkplain Partition#isDetached detached} partition gets
 * the first two, then {@code loadDetached} and {@code applyMissedSeek} if they apply. It may be
 * built only to be looked at, so it sets no wakeup and is charged no memory before {@link #attach}.
 */
public interface StoredCursor {
  GroupCursor cursor();

  default boolean hasRow() {
    return cursor().revision > 0;
  }

  /** Notes that the cursor has a row, and takes its revision: the count of the row's writes. */
  default void takeRevision(CursorRow row) {
    cursor().revision = row.revision();
  }

  /** Restores the lease and the counts of the cursor's own row. */
  void load(CursorRow row);

  /** In place of {@code load}, for a row that a cursor of the other way of delivery has written. */
  default void takeOverRow() {}

  default void load(RetryRow row) {}

  /** Restores the recent deliveries, which count towards the option {@code partitionRate}. */
  default void load(RateRow row, long nowMicros) {}

  default void load(OpenRow row, long nowMicros) {}

  /** Computes readiness and wakeups once a tenant's rows, or its saved state, are in memory. */
  default void loaded(boolean wasSaved) {
    cursor().reconsider();
  }

  /**
   * Takes the open messages of a detached cursor. A seek or a purge has closed the {@code ended}
   * ones, whose rows are still there. Those due before {@code waitingFromMicros} count as due.
   */
  default void loadDetached(List<OpenRow> kept, List<OpenRow> ended, long waitingFromMicros) {}

  /** Applies a seek or a purge that happened while the partition was not in memory. */
  default void applyMissedSeek(long passed) {
    cursor().pass(passed);
    markDiffersFromRow();
  }

  /** Notes that a detached cursor differs from its row; {@link #attach} has it written. */
  default void markDiffersFromRow() {
    cursor().dirty = true;
  }

  /** Starts the wakeups and memory charges of a cursor whose partition has joined its queue. */
  default void attach() {
    if (cursor().dirty) {
      cursor().dirty = false; // Otherwise markDirty would take it as listed for the commit.
      cursor().partition.withoutUse(cursor()::markDirty); // An unused partition still expires.
    }
  }

  /** What the rows of the open messages count towards the storage quota while detached. */
  default long deferredBytes() {
    return 0;
  }

  default void writeRelaxedLease() {}

  default boolean hasStateToSave() {
    return cursor().suspension().isOn() || cursor().skipTo > cursor().partition.firstOffset;
  }

  /**
   * Saves what no row has, at an unloading or a stop: {@code skipTo}, the end of a gap left by
   * retention, and any pause in delivery (suspension). The order of the values is a stored format.
   */
  default void save(StateOutput out) {
    var suspension = cursor().suspension();
    out.number(cursor().skipTo).flag(suspension.isOn());
    if (suspension.isOn()) {
      out.number(Suspension.REASONS.indexOf(suspension.why())).number(suspension.untilMicros());
    }
  }

  default void restore(StateInput in) {
    cursor().skipTo = in.number();
    if (in.flag()) {
      cursor().suspendUntil(Suspension.REASONS.get(in.integer()), in.number());
    }
  }
}
