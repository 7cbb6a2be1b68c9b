package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.ReadAhead.Address;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.StoredSegments;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * A few messages of one partition, which are read together with those of other partitions.
 *
 * @param messages by ascending offset
 */
public record ShortRead(List<Address> messages) {
  static final long BATCH_BYTES_MAX = 1024 * 1024;
  private static final int MESSAGES_MAX = 16;
  private static final long SEGMENT_BYTES_MAX = BATCH_BYTES_MAX / ReadBatch.READS_MAX;

  /** Whether so many messages of a partition are probably small enough. */
  public static boolean suits(Partition partition, long messages) {
    return messages <= MESSAGES_MAX
        && partition.retainedBytes <= partition.segmentCount * SEGMENT_BYTES_MAX;
  }

  /**
   * Null if the messages don't suit a short read.
   *
   * @param groupId whose copies stand in for deleted segments; 0 for none
   */
  static ShortRead of(Partition partition, long groupId, LongStream offsets) {
    var messages =
        offsets
            .limit(MESSAGES_MAX + 1)
            .mapToObj(
                offset ->
                    new Address(partition.id, offset, offset < partition.firstOffset ? groupId : 0))
            .toList();
    return !messages.isEmpty() && suits(partition, messages.size())
        ? new ShortRead(messages)
        : null;
  }

  /**
   * The first segments of each read, up to a missing one or to a bound on all bytes. Each statement
   * brings one more segment for every read that lacks any.
   */
  static List<Optional<List<Segment>>> readAll(
      StoredSegments stored, List<ShortRead> reads, long bytesMax) throws SQLException {
    var all =
        reads.stream()
            .map(read -> new Progress(new ArrayDeque<>(read.messages), new ArrayList<>(1)))
            .toList();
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
}
