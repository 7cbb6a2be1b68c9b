package dev.queencell.broker.browse;

import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.engine.Readers;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.http.OptionsDocument;
import dev.queencell.broker.store.Frames;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentReader;
import dev.queencell.broker.store.Timeline;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Finds one message of a partition by its transaction id (the producer's id for it), without
 * consuming it. Reads the database directly, newest messages first.
 */
record MessageLookup(
    PartitionState partition, Readers readers, PayloadCipher cipher, Timeline timeline) {
  private static final Statements SQL = Statements.beside(MessageLookup.class);

  /** A search for one message reads at most this many segments, newest first. */
  private static final int FIND_SEGMENTS_MAX = 5_000;

  private static final int FIND_STEP_SEGMENTS = 50;
  private static final long FIND_STEP_BYTES = 2L * 1024 * 1024;

  /** The error and retry count with which a message became a dead letter. */
  record Failure(String error, int retryCount) {}

  /** The newest message with a key, at or below an offset; other reads come between the steps. */
  Optional<Document> find(WriterCalls calls, TransactionKey key, long lastOffset) {
    var source = SegmentReader.Source.of(partition.id());
    long below = Math.min(partition.nextOffset() - 1, lastOffset) + 1;
    for (int seen = 0; seen < FIND_SEGMENTS_MAX && below > partition.firstOffset(); ) {
      long before = below;
      var step =
          calls.readSegments(
              reader ->
                  reader.backward(
                      source,
                      partition.firstOffset(),
                      before,
                      0,
                      FIND_STEP_SEGMENTS,
                      FIND_STEP_BYTES));
      if (step.isEmpty()) {
        break;
      }
      for (var segment : step) {
        var found = newestIn(segment, key, partition.firstOffset(), lastOffset);
        if (found >= 0) {
          return Optional.of(calls.read(session -> detail(session, segment, found)));
        }
      }
      seen += step.size();
      below = step.getLast().base();
    }
    return partition.options().leasesSpans()
        ? Optional.empty()
        : calls.read(session -> straggler(session, key, lastOffset));
  }

  /** Finds a message in the copies of open messages, which outlive their segments. */
  private Optional<Document> straggler(Connection session, TransactionKey key, long lastOffset)
      throws SQLException {
    Tx.Row<Segment> alone = row -> new Segment(row.getLong(1), 1, row.getLong(2), row.getBytes(3));
    var copy =
        new Tx(session, SQL)
            .one("find_copy", alone, partition.id(), key.high(), key.low(), lastOffset);
    return copy.isEmpty()
        ? Optional.empty()
        : Optional.of(detail(session, copy.get(), copy.get().base()));
  }

  /** The highest kept offset in a segment with this key; -1 when there is none. */
  private static long newestIn(
      Segment segment, TransactionKey key, long firstOffset, long lastOffset) {
    var frame = new Frames.Reader(segment.frames());
    long found = -1;
    for (long offset = segment.base(); frame.next(); offset++) {
      if (offset >= firstOffset && offset <= lastOffset && TransactionKey.of(frame).equals(key)) {
        found = offset;
      }
    }
    return found;
  }

  private Document detail(Connection session, Segment segment, long offset) throws SQLException {
    var failure = new Tx(session, SQL).one("dead_letter_of", Failure.class, partition.id(), offset);
    var message = new BrowsedMessage(partition, readers, offset, failure.isPresent());
    return message
        .document(segment, segment.frameAt(offset), cipher, timeline)
        .put("errorMessage", failure.map(Failure::error).orElse(null))
        .put("retryCount", failure.map(Failure::retryCount).orElse(0))
        .rows("consumerGroups", readers.positions(), message::seenBy)
        .put("mode", readers.mode())
        .put("queueConfig", OptionsDocument.of(partition.options()));
  }
}
