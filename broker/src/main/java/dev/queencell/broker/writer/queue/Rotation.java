package dev.queencell.broker.writer.queue;

import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Decides which partition a consumer group's pops take from next, so that none starves. A pop calls
 * {@link #prepare}, and unless it must wait, {@link #first} and {@link #take} while {@link #size}
 * is not 0. These work on the <em>ready list</em>: the ready cursors and the group's unread {@link
 * FilledPartitions}, longest ready first.
 *
 * <p>That list is enough while the whole backlog is in memory. Otherwise the one subclass
 * <em>searches</em> the database for the other partitions, and <em>chooses</em> which cursors join
 * the list when, so that each partition with a due message gets one turn before any gets a second.
 */
public abstract class Rotation {
  protected final Group group;
  protected final ReadyCursors<GroupCursor> ready = new ReadyCursors<>();

  /** How far a pop is with reading uncached segments; it is tried again after each round. */
  public interface Reads {
    /** Whether the pop may wait for another round: it has rounds left, and time. */
    boolean mayWaitForMore();

    /** When the first round began, as of which messages count as due; else the given time. */
    long sinceMicros(long nowMicros);

    boolean haveBegun(); // The pop has had at least one round.

    boolean areUnderWay(); // It is waiting for a read of its newest round.
  }

  protected Rotation(Group group) {
    this.group = group;
  }

  // What pops ask.

  /** Tops up the ready list for {@code width} partitions; returns {@link #waitEndMicros}, or 0. */
  public abstract long prepare(int width, Reads reads);

  /**
   * Until when a pop should wait for a search, so that it takes no partition out of turn; 0 for no
   * wait. The pop is tried again at that time, and whenever more partitions have joined the list.
   */
  public abstract long waitEndMicros(int width);

  /** Looks for more once the ready list is empty; true if some have joined it, or may still. */
  public abstract boolean search();

  public abstract boolean isSearching(); // Partitions are being read for the group.

  /** Whether a search may have to pass any number of partitions without a due message. */
  public abstract boolean maySearchLong();

  /** Whether the ready list is incomplete: partitions outside it may need a turn too. */
  public abstract boolean hasMore();

  /** When a partition outside the ready list next falls due; {@code Long.MAX_VALUE} for never. */
  public abstract long pagedOutDueMicros();

  /** Like {@link #pagedOutDueMicros}, but never unless the group has a deferred message there. */
  public abstract long pagedOutDeferredDueMicros();

  /** The length of the ready list. Some of its cursors may have nothing to deliver any more. */
  public final int size() {
    return ready.size() + (offersUnread() ? group.unread : 0);
  }

  /** The first cursor of a list that is not empty, made now if an unread partition is next. */
  public final GroupCursor first() {
    if (isUnreadNext()) {
      putFirst(beginReading(group.firstUnread));
    }
    return ready.first();
  }

  public final GroupCursor take() {
    return ready.takeFirst();
  }

  /** Takes the first cursor only to look at it, and to put it first again. */
  public final GroupCursor borrow() {
    return ready.borrowFirst();
  }

  public abstract void endTurn(GroupCursor cursor); // A pop has got messages from it.

  // What changes the ready list.

  public abstract void added(GroupCursor cursor); // The group has got a new cursor.

  public final void notePush(GroupCursor cursor) {
    cursor.isPushed = true;
  }

  /** Gives a ready cursor a turn, now or later. */
  protected abstract void offer(GroupCursor cursor);

  public void putFirst(GroupCursor cursor) {
    ready.addFirst(cursor);
  }

  public void putLast(GroupCursor cursor) {
    ready.addLast(cursor, group.queue.filled.fills);
  }

  /** Whether a cursor was chosen for the ready list, and so will be popped soon. */
  public abstract boolean isChosen(GroupCursor cursor);

  public abstract void restartAtOldest();

  public abstract void clear(); // The group has lost all its cursors.

  /**
   * Sorts the ready list of a FIFO queue by each partition's next message, oldest first, after a
   * seeding or a load has filled it in no order. {@code nextMicros} has that message's time by
   * partition id, unless it is the partition's oldest stored one.
   */
  public final void sortIfFifo(Map<Long, Long> nextMicros) {
    if (group.queue.isFifo()) {
      ready.sort(
          Comparator.<GroupCursor>comparingLong(cursor -> oldestMicros(cursor, nextMicros))
              .thenComparingLong(cursor -> cursor.partition.id));
    }
  }

  /** The time of a cursor's first open message; without one, of its next new message. */
  private static long oldestMicros(GroupCursor cursor, Map<Long, Long> nextMicros) {
    var partition = cursor.partition;
    long since = cursor.status().head().sinceMicros();
    boolean isOpen = since != 0;
    return isOpen ? since : nextMicros.getOrDefault(partition.id, partition.oldestAtMicros);
  }

  // What an unloading saves.

  public final List<GroupCursor> cursors() {
    return ready.stream().toList();
  }

  public abstract void save(StateOutput out);

  public abstract void restore(StateInput in);

  /** Adds a loaded cursor to the ready list, behind so many of the {@link FilledPartitions}. */
  public void restore(GroupCursor cursor, long filledPartitions, boolean isChosen) {
    ready.addLast(cursor, filledPartitions);
  }

  // For the subclass, which lies in another package and can't see a cursor's package members.

  /** Gives the group a cursor at the start of an unread partition. */
  protected abstract GroupCursor beginReading(Partition unread);

  /** Whether an unread partition has been ready for longer than any cursor. */
  protected final boolean isUnreadNext() {
    return offersUnread()
        && (ready.size() == 0 || ready.first().isBehind(group.firstUnread.filledAs));
  }

  private boolean offersUnread() {
    return group.unread > 0 && !group.isSeeding() && !group.queue.options.paused().pops();
  }

  protected static boolean needsTurn(GroupCursor cursor) {
    return cursor.needsTurn();
  }

  /** Whether a cursor is in the ready list, or has left it only for the limit on open messages. */
  protected static boolean isInLine(GroupCursor cursor) {
    return cursor.inReady() || cursor.isAtOpenLimit();
  }

  protected static boolean isPushed(GroupCursor cursor) {
    return cursor.isPushed;
  }

  protected static void forgetPush(GroupCursor cursor) {
    cursor.isPushed = false;
  }
}
