package dev.queencell.broker.store;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Reads the segments of messages in many partitions with few statements. A caller lists the
 * messages, and then asks for some or all of them in that order. Each read also brings the next
 * segments, and replaces those of the read before. Used by one thread.
 *
 * @param <T> what is kept of a segment
 */
public final class ReadAhead<T> {
  private static final int SEGMENTS_MAX = 500;
  private static final long BYTES_MAX = 512 * 1024;

  /**
   * A stored message.
   *
   * @param copyGroupId the group whose copy is wanted; 0 for the message's segment
   */
  public record Address(long partitionId, long offset, long copyGroupId) {
    public Address(long partitionId, long offset) {
      this(partitionId, offset, 0);
    }
  }

  /** Runs a read in a turn of the calling tenant. */
  public interface Turns {
    <R> R read(SqlFunction<SegmentReader, R> reading);
  }

  private final Turns turns;
  private final List<Address> addresses;
  private final Function<Segment, T> digest;
  private final Map<Address, Optional<T>> kept = new HashMap<>();

  /** Follows the size of the segments, so that a read looks up few more than it can bring. */
  private int segmentsPerRead = SEGMENTS_MAX;

  /**
   * @param digest runs within the read's turn, so that the tenant is charged for its time
   */
  public ReadAhead(Turns turns, List<Address> addresses, Function<Segment, T> digest) {
    this.turns = turns;
    this.addresses = addresses.stream().distinct().toList();
    this.digest = digest;
  }

  /** Keeps whole segments. */
  public static ReadAhead<Segment> of(Turns turns, List<Address> addresses) {
    return new ReadAhead<>(turns, addresses, Function.identity());
  }

  /** The segment of a listed message; empty when it has been deleted. */
  public Optional<T> at(Address address) {
    if (!kept.containsKey(address)) {
      int count = turns.read(reader -> readFrom(reader, addresses.indexOf(address)));
      segmentsPerRead = Math.min(2 * count, SEGMENTS_MAX);
    }
    return kept.get(address);
  }

  private int readFrom(SegmentReader reader, int first) throws SQLException {
    kept.clear();
    var wanted = addresses.subList(first, Math.min(addresses.size(), first + segmentsPerRead));
    var segments = reader.holding(wanted, BYTES_MAX);
    for (int i = 0; i < segments.size(); i++) {
      kept.put(wanted.get(i), segments.get(i).map(digest));
    }
    return segments.size();
  }
}
