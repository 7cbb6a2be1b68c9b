package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.storage.DeferredRows;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.ScatteredRead;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SqlFunction;
import dev.queencell.broker.writer.jobs.RedeliveryRuns.Run;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Seek;
import dev.queencell.broker.writer.queue.StateInput;
import dev.queencell.broker.writer.queue.StateOutput;
import dev.queencell.platform.Counts;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * A consumer group's messages in one partition that are due for redelivery, but that no pop has
 * taken, and so stay only in their database rows. Memory holds the ranges of their offsets, and the
 * first row, by which lag is measured. Unlike {@link DeferredMessages} they are all due and are
 * found by offset, and offloading them writes nothing, so it also works at a full quota or disk.
 *
 * <p>Rows are read on another thread. No message is offloaded and no row changes during a read, so
 * a row that was read is current if its message is still offloaded.
 */
final class OffloadedRedeliveries {
  /** Shared by all cursors without any; {@link MessageCursor#redeliveries()} replaces it. */
  static final OffloadedRedeliveries NONE = new OffloadedRedeliveries(null, null, null);

  private static final int EXPIRY_ROWS_MAX = 500;

  // Estimates of the heap: this object with its first row, and each run (range of offsets).
  private static final int OWN_BYTES = 312;
  private static final int RUN_BYTES = 90;

  private final MessageCursor cursor;
  private final OpenCommit commit;
  private final ColdReader reader;
  private final RedeliveryRuns runs = new RedeliveryRuns();

  int count; // The offloaded messages.
  private int reads; // Those under way.
  private long copyBytes; // The size of the copies that some of the rows have.

  /** The first message's row. Once that message has left, it is stale until the next is read. */
  private OpenRow first;

  private long openedMicros = Long.MAX_VALUE; // No message without a copy was opened before.

  OffloadedRedeliveries(MessageCursor cursor, OpenCommit commit, ColdReader reader) {
    this.cursor = cursor;
    this.commit = commit;
    this.reader = reader;
  }

  long heapBytes() {
    return count == 0 ? 0 : OWN_BYTES + (long) runs.size() * RUN_BYTES;
  }

  boolean isReading() {
    return reads > 0;
  }

  boolean hasCopies() {
    return copyBytes > 0;
  }

  /** The first offset from one on; {@link Long#MAX_VALUE} for none. */
  long firstFrom(long offset) {
    return Math.min(firstFrom(offset, /* returned= */ true), firstFrom(offset, false));
  }

  /** The first offset from one on, among messages that have had a lease, or among the others. */
  long firstFrom(long offset, boolean returned) {
    return count == 0 ? Long.MAX_VALUE : runs.firstFrom(offset, returned);
  }

  boolean contains(long offset) {
    return firstFrom(offset) == offset;
  }

  /** The first offset in a range whose message has no copy; else the end of the range. */
  long firstWithoutCopy(long from, long to) {
    return count == 0
        ? to
        : runs.from(from)
            .takeWhile(run -> run.first() < to)
            .filter(run -> !run.copied())
            .mapToLong(Run::first)
            .findFirst()
            .orElse(to);
  }

  /** The first message, built from its row only to be looked at; null without one. */
  OpenMessage first() {
    if (count == 0) {
      return null;
    }
    var message = new OpenMessage(first);
    message.become(OpenMessage.State.VISIBLE);
    return message;
  }

  void addOffsetsTo(Roaring64NavigableMap offsets) {
    runs.from(0).forEach(run -> offsets.addRange(run.first(), run.last() + 1));
  }

  private LongStream offsetsFrom(long offset) {
    return runs.from(offset).flatMapToLong(Run::offsets);
  }

  /** Offloads the message of a durable row. */
  void add(OpenRow row) {
    first = row.offset() < firstFrom(0) ? row : first;
    if (row.copyBytes() == 0) {
      openedMicros = Math.min(openedMicros, row.openedAtMicros());
    }
    runs.add(row.offset(), row.copyBytes() > 0, row.wasLeased());
    charge(1, row.copyBytes());
  }

  private void charge(int moreMessages, long moreBytes) {
    count = Counts.add(count, moreMessages, "offloaded redeliveries");
    long bytes = count == 0 ? -copyBytes : moreBytes; // Drops what closeBetween() has left.
    copyBytes += bytes;
    cursor.partition.queue.addCopyBytes(bytes);
    cursor.group.countOpen(moreMessages);
  }

  private void close(long offset, int bytes) {
    runs.remove(offset);
    charge(-1, -bytes);
    cursor.deleteRow(offset);
  }

  /** Completes a range unread, so its copies' bytes stay counted until no message is left here. */
  void closeBetween(long from, long to) {
    for (long offset = firstFrom(from); offset < to; offset = firstFrom(offset)) {
      close(offset, 0);
    }
  }

  /** Forgets all messages, and writes nothing. */
  void clear() {
    runs.clear();
    charge(-count, 0);
  }

  void loadAt(List<Long> wanted, Runnable then) {
    readAt(wanted, this::load, then);
  }

  /** Loads the first message of each transaction key, given by its halves. */
  void loadByKeys(List<Long> highs, List<Long> lows, Runnable then) {
    var firsts = runs.from(0).map(Run::first).toList();
    var lasts = runs.from(0).map(Run::last).toList();
    read(rows -> rows.byKeysIn(highs, lows, firsts, lasts), rows -> visit(rows, this::load), then);
  }

  private OpenMessage load(OpenRow row) {
    runs.remove(row.offset());
    var message = new StoredMessageCursor(cursor).keep(row, commit.nowMicros());
    charge(-1, -row.copyBytes()); // keep() has counted it as a message in memory.
    return message;
  }

  /** Runs an action on some rows. Also reads the first other row, in case it becomes the first. */
  private void readAt(List<Long> wanted, Consumer<OpenRow> action, Runnable then) {
    var asked = new TreeSet<>(wanted);
    long other = offsetsFrom(0).filter(offset -> !asked.contains(offset)).findFirst().orElse(-1);
    asked.add(other);
    var offsets = List.copyOf(asked);
    read(
        rows -> rows.byOffsets(offsets),
        rows -> {
          visit(
              rows,
              row -> {
                asked.remove(row.offset());
                if (row.offset() != other) {
                  action.accept(row);
                }
              });
          // A message without a row is completed, and must not be read again and again.
          asked.stream().filter(this::contains).forEach(offset -> close(offset, 0));
        },
        then);
  }

  /** Runs an action on the rows that are current, which ascend, and notes the first one left. */
  private void visit(List<OpenRow> rows, Consumer<OpenRow> action) {
    for (var row : rows) {
      if (contains(row.offset())) {
        action.accept(row);
        first = row.offset() == firstFrom(0) ? row : first;
      }
    }
  }

  private void read(
      SqlFunction<DeferredRows, List<OpenRow>> query,
      Consumer<List<OpenRow>> found,
      Runnable then) {
    reads++;
    cursor.readRows(
        query,
        rows -> {
          reads = Counts.add(reads, -1, "reads of redeliveries");
          found.accept(rows);
          cursor.settle();
          then.run();
        });
  }

  /**
   * Applies a seek by time to the messages from an offset on whose segments are gone, some with
   * each commit. Only their rows say whether they were written since that time.
   */
  void seekCopies(Seek seek, long from, Runnable then) {
    var copies =
        offsetsFrom(from)
            .takeWhile(offset -> offset < cursor.partition.firstOffset())
            .limit(OpenCommit.OPEN_MESSAGES_MAX)
            .boxed()
            .toList();
    if (copies.isEmpty()) {
      commit.later(then);
      return;
    }
    Runnable next =
        () -> {
          cursor.offloaded().offloadVisible(); // Keeps the batches from piling up in memory.
          // The cursor may have replaced this object while it was empty, so ask for the present
          // one.
          cursor.redeliveries().seekCopies(seek, copies.getLast() + 1, then);
          cursor.settle();
        };
    readAt(copies, row -> cursor.seek(load(row), seek), () -> commit.later(next));
  }

  /** When a {@code review} is due; 0 if the first row must be read. */
  long dueMicros() {
    if (count == 0 || isReading()) {
      return Long.MAX_VALUE;
    }
    return first.offset() == firstFrom(0) ? Math.min(expiryMicros(first), copyMicros()) : 0;
  }

  /** When a copy reaches the queue's maximum age. Retention expires segments, but no copies. */
  private long expiryMicros(OpenRow row) {
    return row.offset() > cursor.committed() // Then it still depends on its segment.
        ? Long.MAX_VALUE
        : cursor.expiryMicros(row.createdAtMicros());
  }

  /** When the message that holds the committed offset back becomes a straggler. */
  private long copyMicros() {
    return cursor.copiesStragglers() && contains(cursor.committed() + 1)
        ? openedMicros + MessageTimeouts.STRAGGLER_MICROS
        : Long.MAX_VALUE;
  }

  /** Starts a read that copies stragglers, expires old copies or finds the first row, if due. */
  void review(long nowMicros) {
    if (dueMicros() > nowMicros) {
      return;
    }
    if (copyMicros() <= nowMicros) {
      copyStragglers();
      return;
    }
    int expiring = expiryMicros(first) <= nowMicros ? EXPIRY_ROWS_MAX : 0;
    readAt(offsetsFrom(0).limit(expiring).boxed().toList(), this::expire, () -> {});
  }

  private void expire(OpenRow row) {
    if (expiryMicros(row) <= commit.nowMicros()) {
      close(row.offset(), row.copyBytes());
    }
  }

  private LongStream withoutCopy() {
    return runs.from(cursor.committed() + 1)
        .filter(run -> !run.copied())
        .flatMapToLong(Run::offsets);
  }

  private void copyStragglers() {
    reads++;
    reader.messages(
        cursor,
        withoutCopy().limit(ScatteredRead.MESSAGES_MAX).boxed().toList(),
        found -> {
          // Another read under way would bring these rows without their copies.
          if (--reads == 0) {
            found.stream().filter(content -> contains(content.base())).forEach(this::copy);
          }
          openedMicros = withoutCopy().findAny().isEmpty() ? Long.MAX_VALUE : openedMicros;
          cursor.settle();
        });
  }

  private void copy(Segment content) {
    if (content.count() == 0) {
      close(content.base(), 0);
      return;
    }
    runs.add(content.base(), /* copied= */ true, runs.remove(content.base()).returned());
    charge(0, content.frames().length);
    cursor.writeCopy(content.base(), content);
  }

  void save(StateOutput out) {
    out.flag(this != NONE);
    if (this != NONE) {
      runs.save(out);
      out.number(count).number(copyBytes).number(openedMicros).optional(first, out::row);
    }
  }

  void restore(StateInput in) {
    runs.restore(in);
    charge(in.integer(), in.number());
    openedMicros = in.number();
    first = in.optional(in::row);
  }
}
