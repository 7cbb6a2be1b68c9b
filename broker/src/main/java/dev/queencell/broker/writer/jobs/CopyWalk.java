package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.storage.DeferredRows;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.OpenCommit;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.roaringbitmap.longlong.LongIterator;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * Iterates over the copies that one cursor keeps. {@link Backfill} gives them to another group, and
 * {@link Requeue} saves them before their group is deleted.
 *
 * <p>There may be millions, so the caller repeats {@link #next} while {@link #hasNext}. Each call
 * reads one batch on another thread, by ascending offset, and small enough for one commit. The
 * offsets are fixed when the walk begins; a message that is completed meanwhile is left out.
 */
final class CopyWalk {
  private static final int BATCH_ROWS_MAX = 500;

  /** The most offsets that one call tests, which bounds the writer's time if few are wanted. */
  private static final int BATCH_OFFSETS_MAX = 20_000;

  final MessageCursor cursor; // Knows the group's open messages in the partition.

  private final LongIterator offsets; // Those not yet tested, of messages that may have a copy.

  /** The wanted offsets that are not read yet, including those that did not fit the last batch. */
  private final List<Long> toRead = new ArrayList<>();

  /** One copied message: its delivery state, and its content as a segment of one message. */
  record Copy(OpenRow row, Segment content) {
    long offset() {
      return row.offset();
    }
  }

  /** One read's copies and their size, up to the last offset that fitted, or the largest number. */
  private record Batch(List<Copy> copies, long readUpTo, long bytes) {}

  CopyWalk(MessageCursor cursor) {
    var copied = new Roaring64NavigableMap(false, false);
    cursor.addCopiedOffsets(copied);
    this.cursor = cursor;
    this.offsets = copied.getLongIterator();
  }

  boolean hasNext() {
    return !cursor.isGone() && (!toRead.isEmpty() || offsets.hasNext());
  }

  /**
   * Starts the read of the next batch of wanted offsets. {@code then} gets the copies whose
   * messages are still open, perhaps none. Call this again only from {@code then}, or after it.
   */
  void next(ColdReader reader, LongPredicate isWanted, Consumer<List<Copy>> then) {
    for (int i = 0;
        i < BATCH_OFFSETS_MAX && toRead.size() < BATCH_ROWS_MAX && offsets.hasNext();
        i++) {
      long offset = offsets.next();
      if (isWanted.test(offset)) {
        toRead.add(offset);
      }
    }
    var asked = List.copyOf(toRead);
    reader.askInSteps(
        cursor.tenant(),
        stored -> read(stored.deferred(cursor.partition.id, cursor.group.id), asked),
        Batch::bytes,
        batch -> {
          toRead.removeIf(offset -> offset <= batch.readUpTo);
          then.accept(batch.copies.stream().filter(copy -> cursor.isOpen(copy.offset())).toList());
        });
  }

  /** On the reader thread, reads the rows for their sizes, then copies until a commit is full. */
  private static Batch read(DeferredRows stored, List<Long> offsets) throws SQLException {
    long readUpTo = Long.MAX_VALUE;
    if (offsets.isEmpty()) {
      return new Batch(List.of(), readUpTo, 0);
    }
    var rows = new HashMap<Long, OpenRow>();
    long bytes = 0;
    for (var row : stored.byOffsets(offsets)) {
      rows.put(row.offset(), row);
      bytes += row.copyBytes();
      if (bytes >= OpenCommit.COPIED_BYTES_MAX) {
        readUpTo = row.offset();
        break;
      }
    }
    var copies =
        stored.copies(List.copyOf(rows.keySet())).stream()
            .map(content -> new Copy(rows.get(content.base()), content));
    return new Batch(copies.toList(), readUpTo, bytes);
  }
}
