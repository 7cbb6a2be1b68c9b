package dev.queencell.broker.features.browse;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.api.json.Utf8;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.ReadAhead;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.share.LongWork;
import dev.queencell.platform.sql.Statements;
import java.util.BitSet;
import java.util.List;
import java.util.Set;

/**
 * Searches stored messages for a text in their payloads or for an id, for one list request and
 * within a budget of bytes and time. Used by one thread.
 */
final class PayloadSearch {
  private static final Statements SQL = Statements.beside(PayloadSearch.class);
  private static final int TEXT_BYTES_MAX = 256;
  private static final long READ_BYTES_MAX = 64L * 1024 * 1024;
  private static final long NANOS_MAX = 5_000_000_000L;

  /**
   * PostgreSQL looks for a transaction id in the partitions that have had at most this many
   * messages.
   */
  private static final long SHORT_MESSAGES_MAX = 32;

  private final JsonText text;
  private final WantedId id;
  private final PayloadCipher cipher;
  private long readBytes;
  private long spentNanos;

  /** The segments that come next, and the one that was checked last. */
  private ReadAhead<Searched> expected;

  private SegmentHead current;
  private BitSet fitting;

  /** The result of searching one segment: which messages match, and its uncompressed size. */
  private record Searched(BitSet fitting, int bytes) {}

  /**
   * Begins a search.
   *
   * @param text null: every payload matches
   * @param id null: every id matches; without both, no segment is read
   */
  PayloadSearch(String text, WantedId id, PayloadCipher cipher) {
    if (text != null && Utf8.encodedLength(text) > TEXT_BYTES_MAX) {
      throw HttpProblem.badRequest(
          "bad query: contains takes at most %d UTF-8 bytes".formatted(TEXT_BYTES_MAX));
    }
    this.text = text == null ? null : new JsonText(text);
    this.id = id;
    this.cipher = cipher;
  }

  boolean readsSegments() {
    return text != null || id != null;
  }

  /** The uncompressed bytes that were searched. */
  long readBytes() {
    return readBytes;
  }

  /** Whether no further segment may be searched. */
  boolean isSpent() {
    return readBytes >= READ_BYTES_MAX || spentNanos >= NANOS_MAX;
  }

  /** Leaves out the partitions for which one statement can rule out the id. */
  List<PartitionState> mayHoldId(WriterCalls calls, List<PartitionState> partitions) {
    var ids =
        partitions.stream().filter(PayloadSearch::isShort).mapToLong(PartitionState::id).toArray();
    if (id == null || ids.length == 0) {
      return partitions;
    }
    var holding =
        Set.copyOf(
            calls.read(
                SQL,
                tx ->
                    tx.list(
                        "may_hold_id",
                        row -> row.getLong(1),
                        ids,
                        SHORT_MESSAGES_MAX,
                        id.asText(),
                        id.asBytes())));
    return partitions.stream().filter(one -> !isShort(one) || holding.contains(one.id())).toList();
  }

  /** Whether a partition has few messages, and no straggler that has outlived its segment. */
  private static boolean isShort(PartitionState partition) {
    return partition.nextOffset() <= SHORT_MESSAGES_MAX
        && (partition.firstOffset() == 0 || partition.options().delivery() == SPAN);
  }

  /** Announces the segments that {@link #fits} may check next, so that they are read together. */
  void expect(WriterCalls calls, List<SegmentHead> heads) {
    expected =
        new ReadAhead<>(
            calls::scanSegments,
            heads.stream().map(SegmentHead::address).toList(),
            segment -> LongWork.scan(segment.frames().length, () -> search(segment)));
  }

  boolean fits(SegmentHead head, long offset) {
    if (!readsSegments()) {
      return true;
    }
    if (!head.equals(current)) {
      var searched = expected.at(head.address()).orElseGet(() -> new Searched(new BitSet(), 0));
      current = head;
      fitting = searched.fitting;
      readBytes += searched.bytes;
    }
    return fitting.get((int) (offset - head.base()));
  }

  private Searched search(Segment segment) {
    long startNanos = System.nanoTime();
    var found = new BitSet();
    var frame = new Frames.Reader(segment.frames());
    for (int i = 0; frame.next(); i++) {
      boolean hasId = id == null || id.isOf(frame);
      found.set(i, hasId && (text == null || text.isIn(cipher.opened(frame.payload()))));
    }
    spentNanos += System.nanoTime() - startNanos;
    return new Searched(found, segment.frames().length);
  }
}
