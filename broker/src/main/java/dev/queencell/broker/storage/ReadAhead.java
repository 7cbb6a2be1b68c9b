package dev.queencell.broker.storage;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Batches the lookups of stored messages in many partitions into few SQL statements. The caller
 * lists the messages in advance, and then requests some or all of them in that order. A cache miss
 * reads the requested message's segment (the row that stores a batch of messages) and the following
 * ones, replacing the previous batch. Used by one thread.
 *
 * @param <T> what is cached of a segment
 */
public final class ReadAhead<T> {
  private static final int SEGMENTS_MAX = 500;
  private static final long BYTES_MAX = 512 * 1024;

  /**
   * The location of a stored message.
   *
   * @param copyGroupId the consumer group whose private copy of the message to read; 0 to read its
   *     segment
   */
  public record Address(long partitionId, long offset, long copyGroupId) {
    public Address(long partitionId, long offset) {
      this(partitionId, offset, 0);
    }
  }

  /** Runs a database read under a permit of the calling tenant, so that reads are shared fairly. */
  public interface FairReads {
    <R> R read(SqlFunction<SegmentReader, R> reading);
  }

  private final FairReads reads;
  private final List<Address> addresses;
  private final Function<Segment, T> digest;
  private final Map<Address, Optional<T>> kept = new HashMap<>();

  /** Adapts to the segments' size, so that a read looks up few more than it can return. */
  private int segmentsPerRead = SEGMENTS_MAX;

  /**
   * @param digest runs under the read's permit, so that the tenant is charged for its time
   */
  public ReadAhead(FairReads reads, List<Address> addresses, Function<Segment, T> digest) {
    this.reads = reads;
    this.addresses = addresses.stream().distinct().toList();
    this.digest = digest;
  }

  /** Creates an instance that caches whole segments. */
  public static ReadAhead<Segment> of(FairReads reads, List<Address> addresses) {
    return new ReadAhead<>(reads, addresses, Function.identity());
  }

  /** The segment of a listed message; empty when it has been deleted. */
  public Optional<T> at(Address address) {
    if (!kept.containsKey(address)) {
      int count = reads.read(reader -> readFrom(reader, addresses.indexOf(address)));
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
