package dev.queencell.broker.storage;

import dev.queencell.broker.storage.ReadAhead.Address;
import dev.queencell.broker.storage.SegmentReader.Source;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A bounded database read of messages at arbitrary offsets of one partition. Each message comes
 * from its segment (a stored batch of messages) or, if retention has deleted that, from a copy that
 * was saved for a consumer group that has not completed it. A copy is durable before its segment is
 * deleted, so a message in neither place does not exist. The writer thread creates the read, and
 * the reader thread runs it.
 *
 * @param groupId the group whose copies replace the segments below {@code firstOffset}; 0 for none
 * @param offsets ascending
 */
public record ScatteredRead(Source source, long firstOffset, long groupId, List<Long> offsets) {
  /** The most segments that one read returns; each takes one or two statements. */
  public static final int MESSAGES_MAX = 64;

  /**
   * Runs several reads together. Returns the first segments of each, up to a missing one or to
   * {@code bytesMax} in total. Each statement fetches one more segment for every unfinished read.
   */
  public static List<Optional<List<Segment>>> together(
      StoredSegments stored, List<ScatteredRead> reads, long bytesMax) throws SQLException {
    var all =
        reads.stream().map(read -> new Progress(read.addresses(), new ArrayList<>(1))).toList();
    var open = all;
    for (long bytesLeft = bytesMax; bytesLeft > 0 && !open.isEmpty(); ) {
      var segments =
          stored.holding(open.stream().map(one -> one.left.element()).toList(), bytesLeft);
      for (int i = 0; i < segments.size(); i++) {
        segments.get(i).ifPresentOrElse(open.get(i)::add, open.get(i).left::clear);
        bytesLeft -= segments.get(i).map(segment -> segment.frames().length).orElse(0);
      }
      open = open.stream().filter(one -> !one.left.isEmpty()).toList();
    }
    return all.stream()
        .map(one -> Optional.of(one.found).filter(found -> !found.isEmpty()))
        .toList();
  }

  private record Progress(ArrayDeque<Address> left, List<Segment> found) {
    void add(Segment segment) {
      found.add(segment);
      left.removeIf(message -> segment.holds(message.offset()));
    }
  }

  private ArrayDeque<Address> addresses() {
    return offsets.stream()
        .map(at -> new Address(source.partitionId(), at, at < firstOffset ? groupId : 0))
        .collect(Collectors.toCollection(ArrayDeque::new));
  }

  /** The segments of the first offsets, each once; an empty one for a deleted message. */
  public List<Segment> segments(StoredSegments reader, long bytesMax) throws SQLException {
    var found = new ArrayList<Segment>();
    long bytes = 0;
    for (long offset : offsets) {
      if (bytes >= bytesMax || found.size() == MESSAGES_MAX) {
        break;
      }
      if (found.isEmpty() || !found.getLast().holds(offset)) {
        found.add(segmentAt(reader, offset));
        bytes += found.getLast().frames().length;
      }
    }
    return found;
  }

  /** A separate segment for each message in the result of {@link #segments}. */
  public List<Segment> messages(List<Segment> segments) {
    var found = new ArrayList<Segment>();
    var walk = new Segment.Walk();
    for (var segment : segments) {
      if (segment.count() == 0) {
        found.add(segment);
      }
      while (found.size() < offsets.size() && segment.holds(offsets.get(found.size()))) {
        found.add(walk.only(segment, offsets.get(found.size())));
      }
    }
    return found;
  }

  private Segment segmentAt(StoredSegments reader, long offset) throws SQLException {
    var stored = reader.forward(source, offset, offset + 1, 1, Long.MAX_VALUE);
    if (!stored.isEmpty() && stored.getFirst().holds(offset)) {
      return stored.getFirst();
    }
    return reader
        .copy(source.partitionId(), groupId, offset)
        .orElseGet(() -> new Segment(offset, 0, 0, new byte[0]));
  }
}
