package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.storage.DeferredRows;
import dev.queencell.broker.storage.DeferredRows.DueKey;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.SqlFunction;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.StateInput;
import dev.queencell.broker.writer.queue.StateOutput;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * Keeps track of a cursor's deferred messages, so that a million jobs for next week take hardly any
 * heap. Each is only in its row, with its copy. Memory has a compressed bitmap of their offsets,
 * and what pops and a group's status need at once: how many are due, and which comes first. A row
 * is loaded only when its message is needed, as by a pop; a {@link #review} just counts those that
 * fall due.
 *
 * <p>The rows sort by {@link DueKey} (due time, then offset), and two positions divide them:
 *
 * <pre>
 * no message is deferred | dueCount due rows, from firstDue | uncounted rows, from upcoming
 *                      loaded                            counted
 * </pre>
 *
 * <p>Both move forward, since a message is deferred only until a future time; only a {@link
 * Backfill} or a seek rewinds them. A read may bring the row of a message that was completed or
 * loaded meanwhile. So the bitmap decides, and only the rows in it are <em>current</em>.
 */
final class DeferredMessages {
  /** Shared by all cursors that defer nothing; {@link MessageCursor#deferred()} replaces it. */
  static final DeferredMessages NONE = new DeferredMessages(null);

  /** A shorter wait is spent in memory, which spares it a copy and two reads. */
  static final long WAIT_MICROS_MIN = GroupCursor.DUE_LEAD_MICROS;

  /** What PostgreSQL takes for a row and its three index entries, beside the copy. */
  static final int ROW_OVERHEAD_BYTES = 320;

  private static final int COUNT_ROWS_MAX = 1_000;
  private static final int EXPIRY_ROWS_MAX = 500;

  /** Due rows are counted, and old ones expired, at most once a second unless more wait. */
  private static final long REVIEW_MICROS = MessageCursor.MICROS;

  private final MessageCursor cursor;

  private final Roaring64NavigableMap offsets = new Roaring64NavigableMap(false, false);

  private final List<Read> reads = new ArrayList<>(0);
  int count; // The number of offsets.
  long bytes; // What the rows count towards the tenant's storage quota.

  private int additions; // Counts calls of add(), to compress the bitmap now and then.

  private long chargedBytes; // The bytes charged to queue and budget; 0 while detached.

  private DetachedRows detached; // Null unless the cursor is detached.

  /** A detached cursor's deferred rows, and those that a seek has ended but not yet deleted. */
  private record DetachedRows(List<OpenRow> kept, List<OpenRow> ended) {}

  private DueKey loaded = DueKey.START; // Loading goes on after this key.

  private DueKey counted = DueKey.START; // Counting of due rows goes on after this key.

  private int dueCount; // The deferred rows up to counted.

  private OpenRow firstDue; // The first of those; valid while dueCount is above 0.

  /** The first uncounted row, or null. Until a read finds that, an earlier row may stand in. */
  private OpenRow upcoming;

  /** {@link #upcoming} has fallen due, and is not counted yet; more rows may have. */
  private boolean upcomingIsDue;

  /** {@link #firstDue} or {@link #upcoming} may be wrong, so a review must read them anew. */
  private boolean outdated;

  private long oldestMicros = Long.MAX_VALUE; // No deferred message was written before.

  private boolean inReview; // The read of a review is under way.

  private long nextReviewMicros; // No review begins before; 0 lifts the pause.

  /** A read in flight, with the messages deferred since it began, whose rows it may miss. */
  private final class Read {
    final Set<Long> added = new HashSet<>(0);
    OpenRow firstAdded; // Of those, the one that falls due first.

    /** A {@link #recount} came after the read began, so its rows must move no position. */
    boolean isVoid;

    boolean isCurrent(OpenRow row) {
      return contains(row.offset()) && !added.contains(row.offset());
    }

    List<OpenRow> current(List<OpenRow> rows) {
      return rows.stream().filter(this::isCurrent).toList();
    }
  }

  DeferredMessages(MessageCursor cursor) {
    this.cursor = cursor;
  }

  /** The messages that are known to be due: the counted ones, and perhaps {@link #upcoming}. */
  int dueCount() {
    return dueCount + (upcomingIsDue ? 1 : 0);
  }

  boolean contains(long offset) {
    return count > 0 && offsets.contains(offset);
  }

  boolean isIdle() {
    return count == 0 && reads.isEmpty();
  }

  /** Whether no read is under way or needed, so that the counts and first rows are exact. */
  boolean isSettled() {
    return reads.isEmpty() && !outdated && !upcomingIsDue;
  }

  /** When the next waiting message falls due; the largest number if none is known to wait. */
  long upcomingMicros() {
    return upcoming == null || upcomingIsDue ? Long.MAX_VALUE : upcoming.dueAtMicros();
  }

  OpenRow first() {
    return dueCount > 0 ? firstDue : upcoming;
  }

  /** The row that falls due first, as a message that is in no cursor; null without one. */
  OpenMessage firstMessage() {
    return first() == null ? null : new OpenMessage(first());
  }

  void addOffsetsTo(Roaring64NavigableMap others) {
    if (count > 0) {
      others.or(offsets);
    }
  }

  long countBelow(long offset) {
    return offset <= 0 || count == 0 ? 0 : offsets.rankLong(offset - 1);
  }

  /** The offsets of the messages from one rank to before another, ascending. */
  List<Long> offsetsAt(long fromRank, long toRank) {
    return LongStream.range(fromRank, toRank).map(offsets::select).boxed().toList();
  }

  /** Counts a row as deferred; it is stored already, or by the open commit. */
  void add(OpenRow row) {
    offsets.addLong(row.offset());
    if (++additions % 4_096 == 0) {
      offsets.runOptimize();
    }
    count++;
    charge(row.copyBytes() + ROW_OVERHEAD_BYTES);
    oldestMicros = Math.min(oldestMicros, row.createdAtMicros());
    boolean isOnlyUncounted = count - 1 == dueCount;
    upcoming = isOnlyUncounted ? row : earlier(upcoming, row);
    for (var read : reads) {
      read.added.add(row.offset());
      read.firstAdded = earlier(read.firstAdded, row);
    }
  }

  void restore(DeferredSummary stored) {
    offsets.or(stored.offsets);
    offsets.runOptimize();
    count = offsets.getIntCardinality();
    charge(stored.bytes);
    oldestMicros = stored.oldestMicros;
    upcoming = stored.first;
  }

  /** Takes the rows of a detached cursor; those that fall due before a time count as due. */
  void restoreDetached(List<OpenRow> kept, List<OpenRow> ended, long waitingFromMicros) {
    var stored = new DeferredSummary();
    kept.forEach(stored::add);
    restore(stored);
    detached = new DetachedRows(kept, ended);
    countDueBefore(waitingFromMicros);
  }

  void restore(StateInput in) {
    try {
      offsets.deserialize(new DataInputStream(new ByteArrayInputStream(in.bytes())));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    count = offsets.getIntCardinality();
    charge(in.number());
    oldestMicros = in.number();
    nextReviewMicros = in.number();
    dueCount = in.integer();
    loaded = new DueKey(in.number(), in.number());
    counted = new DueKey(in.number(), in.number());
    firstDue = in.optional(in::row);
    upcoming = in.optional(in::row);
    outdated = in.flag();
  }

  /** Charges the kept rows of a cursor that has been attached, and deletes the ended ones. */
  void attach() {
    charge(/* moreBytes= */ 0);
    countDueBefore(cursor.nowMicros() + 1);
    detached.ended.forEach(row -> cursor.deleteRow(row.offset()));
    detached = null;
  }

  private void countDueBefore(long micros) {
    var rows = detached.kept.stream().sorted(Comparator.comparing(DueKey::of)).toList();
    dueCount = (int) rows.stream().takeWhile(row -> row.dueAtMicros() < micros).count();
    firstDue = dueCount == 0 ? null : rows.getFirst();
    counted = dueCount == 0 ? DueKey.START : DueKey.of(rows.get(dueCount - 1));
    upcoming = dueCount == count ? null : rows.get(dueCount);
  }

  void save(StateOutput out) {
    out.flag(this != NONE);
    if (this == NONE) {
      return;
    }
    var bitmap = new ByteArrayOutputStream();
    offsets.runOptimize();
    try {
      offsets.serialize(new DataOutputStream(bitmap));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    out.bytes(bitmap.toByteArray())
        .number(bytes)
        .number(oldestMicros)
        .number(nextReviewMicros)
        .number(dueCount);
    out.number(loaded.dueMicros())
        .number(loaded.offset())
        .number(counted.dueMicros())
        .number(counted.offset());
    out.optional(firstDue, out::row).optional(upcoming, out::row).flag(outdated);
  }

  static OpenRow earlier(OpenRow one, OpenRow other) {
    return one == null || (other != null && DueKey.of(other).compareTo(DueKey.of(one)) < 0)
        ? other
        : one;
  }

  private void charge(long moreBytes) {
    bytes += moreBytes;
    long owed = cursor.partition.isDetached() ? 0 : bytes;
    cursor.chargeDeferred(owed - chargedBytes);
    chargedBytes = owed;
  }

  private void remove(OpenRow row) {
    offsets.removeLong(row.offset());
    charge(-row.copyBytes() - ROW_OVERHEAD_BYTES);
    boolean isCounted = DueKey.of(row).compareTo(counted) <= 0;
    var first = isCounted ? firstDue : upcoming;
    dueCount -= isCounted ? 1 : 0;
    outdated |= first == null || first.offset() == row.offset(); // Its successor is unknown.
    if (--count == 0) {
      clear();
    }
  }

  /** Forgets all messages, and writes nothing. */
  void clear() {
    offsets.clear();
    charge(-bytes);
    count = 0;
    dueCount = 0;
    firstDue = null;
    upcoming = null;
    upcomingIsDue = false;
    outdated = false;
    oldestMicros = Long.MAX_VALUE;
  }

  void close(OpenRow row) {
    remove(row);
    cursor.deleteRow(row.offset());
  }

  /**
   * For a seek, completes the few messages above an offset that a {@code DeferredSweep} has left.
   * It reads no row, so their bytes stay counted until the cursor defers nothing. {@code hasRow} is
   * false for a message whose row the open commit has yet to insert.
   */
  void closeAbove(long offset, Predicate<Long> hasRow) {
    var closed = offsetsAt(countBelow(offset + 1), count);
    for (long each : closed) {
      offsets.removeLong(each);
      if (hasRow.test(each)) {
        cursor.deleteRow(each);
      }
    }
    count -= closed.size();
    if (count == 0) {
      clear();
    } else if (!closed.isEmpty()) {
      // Some of them may have been counted as due.
      recount();
    }
  }

  /** Rewinds the two read positions if a message was added that is due before them. */
  void rewindTo(long dueMicros) {
    // A read under way may miss the new row, and move the positions past it.
    if (dueMicros <= cursor.nowMicros() && (dueMicros <= counted.dueMicros() || !reads.isEmpty())) {
      loaded = DueKey.START;
      recount();
    }
  }

  /** Forgets which rows are due; the next {@link #review} counts them from {@link #loaded}. */
  private void recount() {
    counted = loaded;
    upcoming = first();
    dueCount = 0;
    outdated = true;
    reads.forEach(read -> read.isVoid = true);
  }

  /** Reads due rows into memory, earliest first, and then runs a task. */
  void loadDue(int messagesMax, Runnable then) {
    readByTime(loaded, messagesMax + 1, messagesMax, then); // The extra row becomes firstDue.
  }

  /** Loads the only due message from {@link #firstDue}, without a read, if its row is written. */
  void loadIfOnlyDue() {
    if (dueCount == 1 && isSettled() && !cursor.isDirty() && contains(firstDue.offset())) {
      loaded = counted;
      load(firstDue);
      outdated = false; // No counted row is left, so there is no successor to find.
    }
  }

  /** Counts a cursor's only message when it has fallen due, which needs no read. */
  private void countIfOnly() {
    if (upcomingIsDue
        && reads.isEmpty()
        && !outdated
        && count == 1
        && contains(upcoming.offset())) {
      firstDue = upcoming;
      counted = DueKey.of(upcoming);
      dueCount = 1;
      upcoming = null;
      upcomingIsDue = false;
    }
  }

  void loadAt(List<Long> wanted, Runnable then) {
    readAt(wanted, rows -> load(rows, then));
  }

  /** For acknowledgements, loads the first message of each transaction key, given in halves. */
  void loadByKeys(List<Long> highs, List<Long> lows, Runnable then) {
    read(rows -> rows.byKeys(highs, lows), (read, rows) -> load(read.current(rows), then));
  }

  private void load(List<OpenRow> rows, Runnable then) {
    rows.forEach(this::load);
    cursor.settle();
    then.run();
  }

  private void load(OpenRow row) {
    remove(row);
    new StoredMessageCursor(cursor).keep(row, cursor.nowMicros());
  }

  /** Reads the rows of those offsets that are still deferred when the read ends. */
  void readAt(List<Long> wanted, Consumer<List<OpenRow>> then) {
    read(rows -> rows.byOffsets(wanted), (read, rows) -> then.accept(read.current(rows)));
  }

  private void read(
      SqlFunction<DeferredRows, List<OpenRow>> query, BiConsumer<Read, List<OpenRow>> found) {
    var read = new Read();
    reads.add(read);
    cursor.readRows(
        query,
        rows -> {
          reads.remove(read);
          found.accept(read, rows);
        });
  }

  /**
   * Counts up to {@code rowsMax} due rows after a key. A read from {@link #loaded} also loads up to
   * {@code loadsMax} of them, and finds the new {@link #firstDue}.
   */
  private void readByTime(DueKey after, int rowsMax, int loadsMax, Runnable then) {
    long now = cursor.nowMicros();
    boolean fromLoaded = after.equals(loaded);
    read(
        rows -> rows.byTime(after, now, rowsMax),
        (read, rows) -> {
          var due = rows.stream().filter(row -> row.dueAtMicros() <= now).toList();
          if (!read.isVoid && count > 0) {
            countDue(read, due);
            boolean foundAllDue = due.size() < rowsMax;
            var firstNotDue = due.size() < rows.size() ? rows.getLast() : null;
            if (fromLoaded) {
              loadFirst(read, due, loadsMax, foundAllDue);
            }
            if (count > 0) { // The load may have taken the last.
              noteUpcoming(read, foundAllDue ? firstNotDue : due.getLast(), foundAllDue);
            }
          }
          cursor.settle();
          then.run();
        });
  }

  private void countDue(Read read, List<OpenRow> due) {
    for (var row : due) {
      if (DueKey.of(row).compareTo(counted) > 0) {
        counted = DueKey.of(row);
        if (read.isCurrent(row) && dueCount++ == 0) {
          firstDue = row;
        }
      }
    }
  }

  /** Loads the first {@code loadsMax} current rows, and makes the next one {@link #firstDue}. */
  private void loadFirst(Read read, List<OpenRow> due, int loadsMax, boolean foundAllDue) {
    int loads = 0;
    for (var row : due) {
      if (read.isCurrent(row) && loads++ == loadsMax) {
        firstDue = row;
        outdated = false;
        return;
      }
      if (read.isCurrent(row)) {
        load(row);
      }
      loaded = DueKey.of(row).compareTo(loaded) > 0 ? DueKey.of(row) : loaded;
    }
    outdated = !foundAllDue && count > 0; // The next due row may lie beyond this read.
  }

  /**
   * Sets {@link #upcoming} after a read. If {@code foundAllDue}, {@code next} is the first row that
   * is not due, or null. Else it is the last row read, which stands in for the unread due ones.
   */
  private void noteUpcoming(Read read, OpenRow next, boolean foundAllDue) {
    if (!foundAllDue) {
      // A row that is known to wait stays, so that its wakeup is not lost.
      upcoming = upcoming == null || upcomingIsDue ? earlier(upcoming, next) : upcoming;
      nextReviewMicros = 0;
    } else if (count == dueCount) {
      upcoming = null;
    } else {
      upcoming = earlier(next, read.firstAdded); // The read may have missed that one.
      outdated |= next != null && !read.isCurrent(next);
    }
  }

  void reviewSoon() {
    nextReviewMicros = 0;
  }

  /** Notes whether {@link #upcoming} has fallen due, and returns when the cursor must wake next. */
  long dueMicros(long nowMicros) {
    if (this == NONE) {
      return Long.MAX_VALUE;
    }
    upcoming = count == dueCount ? null : upcoming;
    upcomingIsDue = upcoming != null && upcoming.dueAtMicros() <= nowMicros;
    countIfOnly();
    // Wake when the next row falls due, or for a needed review once its pause is over.
    long next = upcomingMicros();
    boolean reviewsAtOnce = outdated || upcomingIsDue;
    long review = reviewsAtOnce ? 0 : expiryMicros();
    return inReview || count == 0 ? next : Math.min(next, Math.max(review, nextReviewMicros));
  }

  /** When the oldest may reach its maximum age. A review ends it, as retention skips these rows. */
  long expiryMicros() {
    return count == 0 ? Long.MAX_VALUE : cursor.expiryMicros(oldestMicros);
  }

  /** Starts a read that expires old messages or counts the due ones, if it is time for one. */
  void review(long nowMicros) {
    if (inReview || dueMicros(nowMicros) > nowMicros) {
      return;
    }
    inReview = true;
    nextReviewMicros = nowMicros + REVIEW_MICROS;
    if (expiryMicros() <= nowMicros) { // The lowest offsets are the oldest.
      readAt(offsetsAt(0, Math.min(count, EXPIRY_ROWS_MAX)), this::expire);
    } else {
      readByTime(outdated ? loaded : counted, COUNT_ROWS_MAX, /* loadsMax= */ 0, this::endReview);
    }
  }

  private void endReview() {
    inReview = false;
    cursor.settle();
  }

  private void expire(List<OpenRow> oldest) {
    for (var row : oldest) {
      if (cursor.expiryMicros(row.createdAtMicros()) > cursor.nowMicros()) {
        // An older message may have been deferred during the read.
        oldestMicros = countBelow(row.offset()) == 0 ? row.createdAtMicros() : oldestMicros;
        endReview();
        return;
      }
      close(row);
    }
    nextReviewMicros = oldest.isEmpty() ? nextReviewMicros : 0; // More may have expired.
    endReview();
  }
}
