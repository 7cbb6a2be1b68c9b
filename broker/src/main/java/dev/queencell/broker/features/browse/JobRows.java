package dev.queencell.broker.features.browse;

import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.SqlFunction;
import dev.queencell.broker.storage.StoredSegments;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The rows that the lookup of one job reads on its request's thread. Each call is one short read,
 * so other tenants' reads come between two calls. A broker uses {@link PostgresJobRows}; the
 * simulation has tables in memory.
 */
interface JobRows {
  /** The delivery state in the row of an offloaded message. */
  record Open(
      long groupId, boolean leased, int deliveries, long firstDeliveredMicros, long dueMicros) {
    JobState stateAt(long nowMicros) {
      boolean wasDelivered = deliveries > 0 || firstDeliveredMicros != 0;
      return JobState.open(leased, wasDelivered, deliveries, dueMicros, nowMicros);
    }
  }

  /** A group's dead letter of a job. */
  record Letter(UUID id, String group, String error) {}

  /**
   * The outcome of a scan for a copy.
   *
   * @param isCutShort the scan has reached its bound without finding one
   */
  record CopyScan(Optional<Segment> found, boolean isCutShort) {}

  <T> T segments(SqlFunction<StoredSegments, T> reading);

  /** The newest job with a key that one of some groups has deferred. Uses an index. */
  Optional<JobState.Stored> deferred(long partitionId, List<Long> groupIds, TransactionKey key);

  /** The newest copy with a key, up to an offset. Scans the partition's first open messages. */
  CopyScan copy(long partitionId, TransactionKey key, long lastOffset, long rowsMax);

  /** The newest job with a transaction id that is a dead letter of any group. */
  Optional<JobState.Stored> dead(long partitionId, Slice transactionId);

  /** The rows that some groups have for the message at an offset. */
  List<Open> open(long partitionId, List<Long> groupIds, long offset);

  /** Each group's newest dead letter of the message at an offset. */
  List<Letter> letters(long partitionId, long offset);
}
