package dev.queencell.broker.engine;

import java.util.UUID;

/**
 * A partition's last write, as a row of a list of partitions.
 *
 * @param lastOffset of the newest durable message; -1 when there was none
 * @param logStart the oldest offset that is kept
 */
public record PartitionWrite(
    Place place, UUID id, long lastOffset, long logStart, long writtenMicros) {

  /** In place of a time: all partitions, ordered by name. */
  public static final long BY_NAME = -1;

  /** A place in the list: by the time of the last write, or {@link #BY_NAME}, then by name. */
  public record Place(long micros, String name) implements Comparable<Place> {
    @Override
    public int compareTo(Place other) {
      return micros == other.micros
          ? name.compareTo(other.name)
          : Long.compare(micros, other.micros);
    }
  }
}
