package dev.queencell.broker.engine;

import dev.queencell.broker.storage.PagedRows.Position;
import java.util.UUID;

/**
 * One row of a list of a queue's partitions: a partition's range of offsets, and the time of its
 * last write.
 *
 * @param lastOffset of the newest durable message; -1 when there was none
 * @param logStart the oldest offset that is kept
 */
public record PartitionWrite(
    SortKey place, UUID id, long lastOffset, long logStart, long writtenMicros) {

  /** In place of a time: all partitions, ordered by name. */
  public static final long BY_NAME = -1;

  /**
   * The sort key of a partition in a list: the time of its last write, or {@link #BY_NAME}, then
   * its name.
   */
  public record SortKey(long micros, String name) implements Comparable<SortKey> {
    @Override
    public int compareTo(SortKey other) {
      return micros == other.micros
          ? Position.compareNames(name, other.name)
          : Long.compare(micros, other.micros);
    }
  }
}
