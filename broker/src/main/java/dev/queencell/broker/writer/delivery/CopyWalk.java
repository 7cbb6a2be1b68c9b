package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.store.DeferredRows;
import dev.queencell.broker.store.Rows.OpenRow;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.writer.state.ColdReader;
import dev.queencell.broker.writer.state.OpenCommit;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.roaringbitmap.longlong.LongIterator;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * Reads the copies of uncompleted messages that a consumer group stores for one partition so that
 * they outlive retention. Returns them by ascending offset, in batches that each fit a commit.
 */
final class CopyWalk {
  private static final int STEP_ROWS_MAX = 500;

  /** Bounds the writer's time for a step in which few offsets are wanted. */
  private static final int STEP_OFFSETS_MAX = 20_000;

  final MessageCursor cursor;
  private final LongIterator offsets;

  /** The wanted offsets of the next read, including those that did not fit the last read. */
  private final List<Long> wanted = new ArrayList<>();

  /** An open message's row, with the message's stored copy as a segment of one. */
  record Copy(OpenRow row, Segment alone) {
    long offset() {
      return row.offset();
    }
  }

  /** One batch that was read: the copies of all wanted offsets up to {@code last}. */
  private record Step(List<Copy> copies, long last, long bytes) {}

  CopyWalk(MessageCursor cursor) {
    var copied = new Roaring64NavigableMap(false, false);
    cursor.addCopiedOffsets(copied);
    this.cursor = cursor;
    this.offsets = copied.getLongIterator();
  }

  boolean hasNext() {
    return !cursor.gone() && (!wanted.isEmpty() || offsets.hasNext());
  }

  /** Reads the next wanted copies, and passes on those whose messages are still open. */
  void next(ColdReader reader, LongPredicate isWanted, Consumer<List<Copy>> then) {
    for (int i = 0;
        i < STEP_OFFSETS_MAX && wanted.size() < STEP_ROWS_MAX && offsets.hasNext();
        i++) {
      long offset = offsets.next();
      if (isWanted.test(offset)) {
        wanted.add(offset);
      }
    }
    var asked = List.copyOf(wanted);
    reader.askInSteps(
        cursor.tenant(),
        stored -> read(stored.deferred(cursor.partition.id, cursor.group.id), asked),
        Step::bytes,
        step -> {
          wanted.removeIf(offset -> offset <= step.last);
          then.accept(step.copies.stream().filter(copy -> cursor.isOpen(copy.offset())).toList());
        });
  }

  private static Step read(DeferredRows stored, List<Long> offsets) throws SQLException {
    long last = Long.MAX_VALUE;
    if (offsets.isEmpty()) {
      return new Step(List.of(), last, 0);
    }
    var rows = new HashMap<Long, OpenRow>();
    long bytes = 0;
    for (var row : stored.byOffsets(offsets)) {
      rows.put(row.offset(), row);
      bytes += row.copyBytes();
      if (bytes >= OpenCommit.COPIED_BYTES_MAX) {
        last = row.offset();
        break;
      }
    }
    var copies =
        stored.copies(List.copyOf(rows.keySet())).stream()
            .map(alone -> new Copy(rows.get(alone.base()), alone));
    return new Step(copies.toList(), last, bytes);
  }
}
