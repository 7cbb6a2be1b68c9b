package dev.queencell.broker.browse;

import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.json.Utf8;
import dev.queencell.broker.store.Frames;
import dev.queencell.broker.store.ReadAhead;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Statements;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import tools.jackson.core.JacksonException;

/**
 * Searches stored messages for a text in their payloads or for a transaction id (the producer's id
 * for a message), for one list request and within a budget of bytes and time. A payload matches
 * when its JSON contains the text as it was sent, or when one of its strings does after unescaping.
 * Used by one thread.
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

  private final String text;
  private final String transactionId;
  private final TransactionKey key;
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
   * @param transactionId null: every id matches; without both, no segment is read
   */
  PayloadSearch(String text, String transactionId, PayloadCipher cipher) {
    if (text != null && Utf8.encodedLength(text) > TEXT_BYTES_MAX) {
      throw HttpProblem.badRequest(
          "bad query: contains takes at most %d UTF-8 bytes".formatted(TEXT_BYTES_MAX));
    }
    this.text = text;
    this.transactionId = transactionId;
    this.key = transactionId == null ? null : TransactionKey.of(Slice.utf8(transactionId));
    this.cipher = cipher;
  }

  /** The uncompressed bytes that were searched. */
  long readBytes() {
    return readBytes;
  }

  /** Whether no further segment may be searched. */
  boolean isSpent() {
    return readBytes >= READ_BYTES_MAX || spentNanos >= NANOS_MAX;
  }

  /** Leaves out the partitions for which one statement can rule out the transaction id. */
  List<PartitionState> mayHoldId(WriterCalls calls, List<PartitionState> partitions) {
    var ids =
        partitions.stream().filter(PayloadSearch::isShort).mapToLong(PartitionState::id).toArray();
    if (key == null || ids.length == 0) {
      return partitions;
    }
    var asText = transactionId.getBytes(StandardCharsets.UTF_8);
    var asId =
        ByteBuffer.allocate(TransactionKey.BYTES).putLong(key.high()).putLong(key.low()).array();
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
                        asText,
                        asId)));
    return partitions.stream().filter(one -> !isShort(one) || holding.contains(one.id())).toList();
  }

  /** Whether a partition has few messages, and no straggler that has outlived its segment. */
  private static boolean isShort(PartitionState partition) {
    return partition.nextOffset() <= SHORT_MESSAGES_MAX
        && (partition.firstOffset() == 0 || partition.options().leasesSpans());
  }

  /** Announces the segments that {@link #fits} may check next, so that they are read together. */
  void expect(WriterCalls calls, List<SegmentHead> heads) {
    expected =
        new ReadAhead<>(
            calls::readSegments, heads.stream().map(SegmentHead::address).toList(), this::search);
  }

  boolean fits(SegmentHead head, long offset) {
    if (text == null && key == null) {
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
      boolean hasId = key == null || key.equals(TransactionKey.of(frame));
      found.set(i, hasId && (text == null || isIn(frame.payload())));
    }
    spentNanos += System.nanoTime() - startNanos;
    return new Searched(found, segment.frames().length);
  }

  private boolean isIn(Slice stored) {
    var json = cipher.opened(stored).text();
    return json.contains(text) || (json.indexOf('\\') >= 0 && isInAString(json));
  }

  private boolean isInAString(String json) {
    try (var parser = Json.mapper().createParser(json)) {
      while (parser.nextToken() != null) {
        if (parser.getString().contains(text)) {
          return true;
        }
      }
      return false;
    } catch (JacksonException e) {
      // The payload exceeds the parser's limits; it has been searched as it was sent.
      return false;
    }
  }
}
