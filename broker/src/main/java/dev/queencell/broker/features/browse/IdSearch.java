package dev.queencell.broker.features.browse;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentReader.Source;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Searches a partition's segments for a transaction id, which no index covers: outwards from the
 * times at which the message was probably stored, or backwards from an offset. It also searches the
 * copies that outlive the segments. All calls of one search share its bounds, and a found message
 * is returned as a segment of its own. Used by one thread.
 */
final class IdSearch {
  static final int SEGMENTS_MAX = 5_000;

  /** How far {@link #around} goes from a time, each way. */
  static final long REACH_MICROS = 300_000_000;

  private final JobRows rows;
  private final PartitionState partition;
  private final Source source;
  private final TransactionKey key;
  private final long bytesMax;
  private final List<Spread> spreads = new ArrayList<>();
  private int searchedSegments;
  private long searchedBytes;
  private boolean complete = true;

  /** Two walks that leave the offset of one time in opposite directions. */
  private record Spread(long micros, SegmentWalk older, SegmentWalk newer) {}

  IdSearch(
      JobRows rows, PartitionState partition, Source source, TransactionKey key, long bytesMax) {
    this.rows = rows;
    this.partition = partition;
    this.source = source;
    this.key = key;
    this.bytesMax = bytesMax;
  }

  /** The uncompressed bytes that were searched. */
  long searchedBytes() {
    return searchedBytes;
  }

  /** False once a bound has ended {@link #newestUpTo} or {@link #copyUpTo}. */
  boolean isComplete() {
    return complete;
  }

  /** The message that was stored closest to one of some broker times, within reach. */
  Optional<Segment> around(List<Long> times) {
    long first = partition.firstOffset();
    long end = partition.nextOffset();
    for (long micros : times) {
      long start = rows.segments(stored -> stored.firstSince(source, first, end, micros));
      spreads.add(
          new Spread(
              micros,
              SegmentWalk.newestFirst(rows, source, first, start),
              SegmentWalk.oldestFirst(rows, source, start, end)));
    }
    Optional<Segment> found = Optional.empty();
    for (SegmentWalk walk; found.isEmpty() && !isSpent() && (walk = closest()) != null; ) {
      found = newestIn(walk.take(), Long.MAX_VALUE);
    }
    return found;
  }

  /** The walk whose next segment is closest to its time; null when none is within reach. */
  private SegmentWalk closest() {
    SegmentWalk closest = null;
    long closestMicros = REACH_MICROS + 1;
    for (var spread : spreads) {
      for (var walk : List.of(spread.newer, spread.older)) {
        var next = walk.peek();
        if (next != null && Math.abs(next.createdAtMicros() - spread.micros) < closestMicros) {
          closest = walk;
          closestMicros = Math.abs(next.createdAtMicros() - spread.micros);
        }
      }
    }
    return closest;
  }

  /** The newest message at or below an offset. Leaves out what {@link #around} has searched. */
  Optional<Segment> newestUpTo(long lastOffset) {
    long below = Math.min(partition.nextOffset() - 1, lastOffset) + 1;
    spreads.sort(Comparator.comparingLong(spread -> -spread.newer.position()));
    for (var searched : spreads) {
      var found = newestBetween(searched.newer.position(), below, lastOffset);
      if (found.isPresent()) {
        return found;
      }
      below = Math.min(below, searched.older.position());
    }
    return newestBetween(partition.firstOffset(), below, lastOffset);
  }

  /** The newest copy of an open message at or below an offset, among a number of rows. */
  Optional<Segment> copyUpTo(long lastOffset, long rowsMax) {
    if (partition.options().delivery() == SPAN) {
      return Optional.empty();
    }
    var scan = rows.copy(partition.id(), key, lastOffset, rowsMax);
    complete &= !scan.isCutShort();
    return scan.found();
  }

  private Optional<Segment> newestBetween(long from, long to, long lastOffset) {
    var walk = SegmentWalk.newestFirst(rows, source, from, to);
    Optional<Segment> found = Optional.empty();
    while (found.isEmpty() && walk.position() > from) {
      if (isSpent()) {
        complete = false;
        break;
      }
      if (walk.peek() != null) {
        found = newestIn(walk.take(), lastOffset);
      }
    }
    return found;
  }

  private boolean isSpent() {
    return searchedSegments >= SEGMENTS_MAX || searchedBytes >= bytesMax;
  }

  private Optional<Segment> newestIn(Segment segment, long lastOffset) {
    searchedSegments++;
    searchedBytes += segment.frames().length;
    var frame = new Frames.Reader(segment.frames());
    long found = -1;
    for (long offset = segment.base(); offset <= lastOffset && frame.next(); offset++) {
      if (offset >= partition.firstOffset() && TransactionKey.of(frame).equals(key)) {
        found = offset;
      }
    }
    return found < 0 ? Optional.empty() : Optional.of(segment.only(found));
  }
}
