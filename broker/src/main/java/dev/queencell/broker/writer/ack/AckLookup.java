package dev.queencell.broker.writer.ack;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.rule.AckRules;
import dev.queencell.broker.store.Frames;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentReader.Source;
import dev.queencell.broker.store.StoredSegments;
import dev.queencell.broker.writer.state.GroupCursor;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Searches stored messages for the offsets of acknowledged ids that no lease in memory covers. It
 * reads in bounded steps, newest first, until it has passed the group's position and seen every id,
 * or reaches a limit on age or count. Created by the writer thread, and run by the reader thread.
 */
final class AckLookup {
  private static final int SEGMENTS_MAX = 5_000;
  private static final int STEP_SEGMENTS = 100;
  private static final long STEP_BYTES = 2L * 1024 * 1024;

  /** The cursor when the search began. */
  final long committed;

  /** How often each key is acknowledged. */
  private final Map<TransactionKey, Integer> keys = new HashMap<>();

  private final Source source;
  private final long firstOffset;

  /** The search has seen so many segments, from this offset on. */
  private int seen;

  private long below;

  /** For each key that was seen: its smallest offset. */
  private final Map<TransactionKey, Long> first = new HashMap<>();

  /** Its smallest offsets above the cursor, at most one for each of its acknowledgements. */
  private final Map<TransactionKey, NavigableSet<Long>> firstAbove = new HashMap<>();

  AckLookup(GroupCursor cursor, List<TransactionKey> acknowledged) {
    this.committed = cursor.passed();
    acknowledged.forEach(key -> keys.merge(key, 1, Integer::sum));
    this.source = cursor.partition.source();
    this.firstOffset = cursor.partition.firstOffset();
    this.below = cursor.partition.nextOffset();
  }

  /** Reads some more segments; true when the search is over. */
  boolean step(StoredSegments reader, long sinceMicros) throws SQLException {
    var step = reader.backward(source, firstOffset, below, sinceMicros, STEP_SEGMENTS, STEP_BYTES);
    if (step.isEmpty()) {
      return true;
    }
    step.forEach(this::scan);
    seen += step.size();
    below = step.getLast().base();
    return seen >= SEGMENTS_MAX
        || below <= firstOffset
        || (below <= committed + 1 && first.size() == keys.size());
  }

  private void scan(Segment segment) {
    var frame = new Frames.Reader(segment.frames());
    for (long offset = segment.base(); frame.next(); offset++) {
      var key = TransactionKey.of(frame);
      if (keys.containsKey(key)) {
        first.merge(key, offset, Math::min);
        if (offset > committed) {
          var above = firstAbove.computeIfAbsent(key, none -> new TreeSet<>());
          above.add(offset);
          if (above.size() > keys.get(key)) {
            above.removeLast();
          }
        }
      }
    }
  }

  /** A key's offset, or why it has none; the cursor may have moved on since the search. */
  long resolve(TransactionKey key, long committedNow, boolean leased) {
    if (!first.containsKey(key)) {
      return AckRules.UNKNOWN;
    }
    long above = firstAbove.containsKey(key) ? firstAbove.get(key).first() : -1;
    if (above > committedNow && !leased) {
      return above;
    }
    return first.get(key) <= committedNow ? AckRules.BELOW_CURSOR : AckRules.BEYOND_LEASE;
  }

  /** The offsets of a key that {@link #resolve} has found above the cursor, in order. */
  List<Long> offsetsAbove(TransactionKey key) {
    return List.copyOf(firstAbove.get(key));
  }
}
