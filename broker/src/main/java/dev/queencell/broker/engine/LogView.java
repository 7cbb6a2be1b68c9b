package dev.queencell.broker.engine;

import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentReader.Source;
import java.util.List;
import java.util.UUID;

/**
 * A snapshot of one partition for a fetch by offset: its offset range and cached messages. The view
 * reaches the request's thread after the commit, so everything below {@code end} is durable.
 *
 * @param source null when there is no such partition
 * @param partitionId null when there is no such partition
 * @param recreated the fetch names another partition of the same name
 * @param cached the message batches from the requested offset on, as far as they are in memory
 */
public record LogView(
    Entry entry,
    Source source,
    UUID partitionId,
    boolean recreated,
    long start,
    long end,
    List<Segment> cached) {
  public static final String UNKNOWN = "UNKNOWN_TOPIC_OR_PARTITION";
  private static final String RECREATED = "PARTITION_RECREATED";
  private static final String OUT_OF_RANGE = "OFFSET_OUT_OF_RANGE";

  /**
   * One partition of a fetch request, with the offset and the most bytes to read.
   *
   * @param partitionId of the partition that the offset is from; null for any
   */
  public record Entry(
      String queue, String partition, String partitionId, long offset, int bytesMax) {
    /** The same entry, for the partition with this id alone. */
    public Entry of(UUID id) {
      return new Entry(queue, partition, id.toString(), offset, bytesMax);
    }
  }

  /** Whether the entry waits for the next message, which may be the first of a partition. */
  public boolean isAtEnd() {
    return entry.offset() == end && (source == null ? entry.partitionId() == null : !recreated);
  }

  /** The entry's error, or null. */
  public String error() {
    if (source == null) {
      return UNKNOWN;
    }
    if (recreated) {
      return RECREATED;
    }
    return entry.offset() < start || entry.offset() > end ? OUT_OF_RANGE : null;
  }
}
