package dev.queencell.broker.writer.ack;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.rule.AckRules;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentReader.Source;
import dev.queencell.broker.storage.StoredSegments;
import dev.queencell.broker.writer.queue.GroupCursor;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Searches stored messages for the offsets of acknowledged ids that no lease in memory covers, as
 * when a consumer repeats an acknowledgement, or sends it after its lease has ended. Such a message
 * is nearly always just below or above the group's cursor. So the search goes both ways from there,
 * in bounded steps on the reader thread, until it has seen every missing id or reaches a limit.
 */
public final class AckLookup {
  private static final int SEGMENTS_MAX = 5_000; // All three limits hold for each direction.
  private static final int STEP_SEGMENTS = 100;
  private static final long STEP_BYTES = 256 * 1024;

  /** The cursor's position when the search began; it may have moved since. */
  final long passed;

  /** How often the batch acknowledges each key; several messages may have the same id. */
  private final Map<TransactionKey, Integer> keys = new HashMap<>();

  private final Set<TransactionKey> missing; // The keys that no lease had.
  private final Source source;
  private final long firstOffset;
  private final long nextOffset; // The partition's offsets are [firstOffset, nextOffset).

  // The search goes on below `from` and at `to`; it has seen so many segments on each side.
  private long from;
  private long to;
  private int seenBelow;
  private int seenAbove;

  /** For each key that was seen: its smallest offset. */
  private final Map<TransactionKey, Long> first = new HashMap<>();

  /** For each key, its smallest offsets above the cursor: one for each acknowledgement at most. */
  private final Map<TransactionKey, NavigableSet<Long>> firstAbove = new HashMap<>();

  /** Also notes the batch's other keys, whose messages may leave memory during the search. */
  AckLookup(GroupCursor cursor, AckBatch batch) {
    this.passed = cursor.passed();
    Stream.of(batch.keys).forEach(key -> keys.merge(key, 1, Integer::sum));
    this.missing = Set.copyOf(batch.missing);
    this.source = cursor.partition.segmentSource();
    this.firstOffset = cursor.partition.firstOffset();
    this.nextOffset = cursor.partition.nextOffset();
    this.from = Math.max(passed + 1, firstOffset);
    this.to = from;
  }

  /** Reads some more segments on both sides; true when the search is over. */
  boolean step(StoredSegments reader) throws SQLException {
    // A side that is exhausted or at its limit jumps to the partition's edge, which ends it.
    var below = reader.backward(source, firstOffset, from, STEP_SEGMENTS, STEP_BYTES);
    below.forEach(this::scan);
    seenBelow += below.size();
    from = below.isEmpty() || seenBelow >= SEGMENTS_MAX ? firstOffset : below.getLast().base();

    var above = reader.forward(source, to, nextOffset, STEP_SEGMENTS, STEP_BYTES);
    above.forEach(this::scan);
    seenAbove += above.size();
    to = above.isEmpty() || seenAbove >= SEGMENTS_MAX ? nextOffset : above.getLast().end();

    return first.keySet().containsAll(missing) || (from <= firstOffset && to >= nextOffset);
  }

  private void scan(Segment segment) {
    var frame = new Frames.Reader(segment.frames());
    for (long offset = segment.base(); frame.next(); offset++) {
      var key = TransactionKey.of(frame);
      if (keys.containsKey(key)) {
        first.merge(key, offset, Math::min);
        if (offset > passed) {
          var above = firstAbove.computeIfAbsent(key, none -> new TreeSet<>());
          above.add(offset);
          if (above.size() > keys.get(key)) {
            above.removeLast();
          }
        }
      }
    }
  }

  /**
   * A key's first offset above the cursor, or a negative reason why there is none to acknowledge.
   * If the item must lie in the lease ({@code leased}), it is always a reason: the lease lacked it.
   */
  public long resolve(TransactionKey key, long committedNow, boolean leased) {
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
  public List<Long> offsetsAbove(TransactionKey key) {
    return List.copyOf(firstAbove.get(key));
  }
}
