package dev.queencell.broker.browse;

import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.json.Utf8;
import dev.queencell.broker.store.Frames;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.BitSet;
import tools.jackson.core.JacksonException;

/**
 * The search of one request for a text in payloads or a transaction id, within a budget of bytes
 * and time. A payload fits when its JSON has the text as it was sent, or when one of its strings
 * has it without the escapes. Used by one thread.
 */
final class PayloadSearch {
  private static final int TEXT_BYTES_MAX = 256;
  private static final long READ_BYTES_MAX = 64L * 1024 * 1024;
  private static final long NANOS_MAX = 5_000_000_000L;
  private static final long NANOS_WITH_WAITS_MAX = 15_000_000_000L;

  private final String text;
  private final TransactionKey key;
  private final PayloadCipher cipher;
  private final long beginNanos = System.nanoTime();
  private long readBytes;
  private long spentNanos;

  /** The segment that was searched last, and its messages that fit. */
  private SegmentHead searched;

  private final BitSet fitting = new BitSet();

  /**
   * Begins a search.
   *
   * @param text null: every payload fits
   * @param transactionId null: every id fits; without both, no segment is read
   */
  PayloadSearch(String text, String transactionId, PayloadCipher cipher) {
    if (text != null && Utf8.encodedLength(text) > TEXT_BYTES_MAX) {
      throw HttpProblem.badRequest(
          "bad query: contains takes at most %d UTF-8 bytes".formatted(TEXT_BYTES_MAX));
    }
    this.text = text;
    this.key = transactionId == null ? null : TransactionKey.of(Slice.utf8(transactionId));
    this.cipher = cipher;
  }

  /** The unpacked bytes that were searched. */
  long readBytes() {
    return readBytes;
  }

  /** Whether no further segment may be searched. */
  boolean isSpent() {
    return searches()
        && (readBytes >= READ_BYTES_MAX
            || spentNanos >= NANOS_MAX
            || System.nanoTime() - beginNanos >= NANOS_WITH_WAITS_MAX);
  }

  /** Whether a message fits; the first question about a segment reads the segment. */
  boolean fits(WriterCalls calls, SegmentHead head, long offset) {
    if (searches() && !head.equals(searched)) {
      // The search stands inside the turn, so that its time is charged too.
      spentNanos += calls.read(session -> search(session, head));
    }
    return !searches() || fitting.get((int) (offset - head.base()));
  }

  private boolean searches() {
    return text != null || key != null;
  }

  /** Searches one segment; returns the nanoseconds that the search took. */
  private long search(Connection session, SegmentHead head) throws SQLException {
    long startNanos = System.nanoTime();
    searched = head;
    fitting.clear();
    var found = head.read(session);
    if (found.isPresent()) {
      readBytes += found.get().frames().length;
      var frame = new Frames.Reader(found.get().frames());
      for (int i = 0; frame.next(); i++) {
        boolean hasId = key == null || key.equals(TransactionKey.of(frame));
        fitting.set(i, hasId && (text == null || isIn(frame.payload())));
      }
    }
    return System.nanoTime() - startNanos;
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
      // The payload is deeper or longer than the parser takes; it has been searched as it was sent.
      return false;
    }
  }
}
