package dev.queencell.broker.writer.queue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Keeps a consumer group's cursors that have messages to deliver, longest ready first, so that pops
 * serve its partitions in turn. This <em>ready list</em> belongs to the group's {@code Rotation}. A
 * pop takes cursors from its head, and puts back in front those that it could not serve yet, as
 * when their segments had to be read.
 *
 * <p>Each cursor has a flag that says whether it is listed, so that adding it needs no search. A
 * flagged cursor without an entry would never be added again, and would starve. So only this class
 * changes the two: <b>a flagged cursor is listed exactly once</b>.
 *
 * <p>An entry may be stale, since its cursor may have been served by name, deleted or detached. A
 * pop skips such an entry. Only the entry of a detached cursor lacks the flag, until a
 * <em>sweep</em> removes all entries without one.
 *
 * @param <C> a group's cursor, which extends {@link Entry} and so can't be named here
 */
public final class ReadyCursors<C extends ReadyCursors.Entry> {
  private static final int SWEEP_PARTS = 16; // Sweep once a sixteenth may be detached.

  /** The list's state in each cursor. Cursors extend it, which saves an object for each. */
  public abstract static class Entry {
    private boolean isListed;

    /**
     * Decides whether the cursor or an unread partition goes first. Unread partitions have no
     * cursor to list, and are numbered from 1 as they are filled. A cursor that is added after the
     * 7th has the rank 7, and goes between the 7th and the 8th.
     *
     * <p>A pop that takes the cursor out gives it a <em>ticket</em>, a negative rank that rises
     * with each one. If the cursor is put back, it thus precedes all unread partitions, and all
     * cursors that were taken out after it.
     */
    private long rank;

    Entry() {}

    public final boolean inReady() {
      return isListed;
    }

    /** Whether the filled partition of this number has been ready for longer than the cursor. */
    final boolean isBehind(long filledAs) {
      return filledAs <= rank;
    }
  }

  private final ArrayDeque<C> cursors = new ArrayDeque<>(0);

  private int detached; // An upper bound of the entries whose partitions have left memory.

  private long lastTicket = Long.MIN_VALUE; // Counts up, and never reaches 0.

  ReadyCursors() {}

  /** The number of entries, with the stale ones. */
  public int size() {
    return cursors.size();
  }

  public C first() {
    return cursors.element();
  }

  public Stream<C> stream() {
    return cursors.stream();
  }

  /** Adds a cursor at the end, behind all partitions filled so far, unless it is listed. */
  void addLast(C cursor, long filledPartitions) {
    Entry entry = cursor; // The private fields are not visible through the subclass.
    if (!entry.isListed) {
      entry.isListed = true;
      entry.rank = filledPartitions;
      cursors.addLast(cursor);
    }
  }

  /**
   * Adds a cursor at the front, unless it is listed. Cursors that pops have taken out return in the
   * order in which they left, whichever read ends first.
   */
  void addFirst(C cursor) {
    Entry entry = cursor;
    if (!entry.isListed) {
      entry.isListed = true;
      entry.rank = Math.min(0, entry.rank); // Passes all unread partitions; a ticket stays.
      var withEarlierTickets = new ArrayList<C>(0);
      while (!cursors.isEmpty() && ((Entry) first()).rank < entry.rank) {
        withEarlierTickets.add(cursors.remove());
      }
      cursors.addFirst(cursor);
      while (!withEarlierTickets.isEmpty()) {
        cursors.addFirst(withEarlierTickets.removeLast());
      }
    }
  }

  private static void unflag(Entry cursor) {
    cursor.isListed = false;
  }

  /** Takes the first cursor out without a ticket, for a caller that looks and puts it back. */
  public C borrowFirst() {
    var cursor = cursors.remove();
    unflag(cursor);
    return cursor;
  }

  public C takeFirst() {
    var cursor = borrowFirst();
    Entry entry = cursor;
    entry.rank = entry.rank < 0 ? entry.rank : ++lastTicket; // One put back keeps its ticket.
    return cursor;
  }

  /** Removes the given cursors, and returns those that were listed. */
  public List<C> remove(Stream<C> some) {
    var removed = some.filter(Entry::inReady).toList();
    removed.forEach(ReadyCursors::unflag);
    sweep();
    return removed;
  }

  public void clear() {
    cursors.forEach(ReadyCursors::unflag);
    cursors.clear();
  }

  void sort(Comparator<C> order) {
    var sorted = cursors.stream().sorted(order).toList();
    cursors.clear();
    cursors.addAll(sorted);
  }

  /** Notes that a cursor's partition leaves memory. Its entry stays until {@link #dropDetached}. */
  public void detached(C cursor) {
    detached += cursor.inReady() ? 1 : 0;
    unflag(cursor);
  }

  public void dropDetached() {
    if (detached > size() / SWEEP_PARTS) {
      sweep();
    }
  }

  private void sweep() {
    detached = 0;
    cursors.removeIf(cursor -> !cursor.inReady());
  }
}
