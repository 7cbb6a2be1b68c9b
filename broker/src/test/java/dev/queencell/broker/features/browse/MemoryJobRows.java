package dev.queencell.broker.features.browse;

import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Rows.DeadLetterRow;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.SqlFunction;
import dev.queencell.broker.storage.StoredSegments;
import dev.queencell.broker.storage.journal.MemoryStorage;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The rows of a job's lookup in the simulation's tables.
 *
 * @param beforeOpenRows runs between the writer's snapshot and the read of offloaded messages
 */
record MemoryJobRows(MemoryStorage storage, Runnable beforeOpenRows) implements JobRows {
  @Override
  public <T> T segments(SqlFunction<StoredSegments, T> reading) {
    try {
      return reading.apply(storage.segments());
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public Optional<JobState.Stored> deferred(
      long partitionId, List<Long> groupIds, TransactionKey key) {
    var deferred = storage.openMessagesOf(partitionId).stream().filter(OpenRow::deferred);
    return newestCopy(deferred, key, Long.MAX_VALUE).map(JobState.Stored::of);
  }

  @Override
  public CopyScan copy(long partitionId, TransactionKey key, long lastOffset, long rowsMax) {
    var open = storage.openMessagesOf(partitionId);
    var found = newestCopy(open.stream().limit(rowsMax), key, lastOffset);
    return new CopyScan(found, found.isEmpty() && open.size() >= rowsMax);
  }

  private Optional<Segment> newestCopy(Stream<OpenRow> rows, TransactionKey key, long lastOffset) {
    return rows.filter(row -> key.equals(new TransactionKey(row.keyHigh(), row.keyLow())))
        .filter(row -> row.offset() <= lastOffset)
        .flatMap(row ->
            segments(stored -> stored.copy(row.partitionId(), row.groupId(), row.offset()))
                .stream())
        .max(Comparator.comparingLong(Segment::base));
  }

  @Override
  public Optional<JobState.Stored> dead(long partitionId, Slice transactionId) {
    return lettersOf(partitionId)
        .filter(row -> Arrays.equals(row.transactionId(), transactionId.toBytes()))
        .max(Comparator.comparingLong(DeadLetterRow::offset))
        .map(row -> new JobState.Stored(row.offset(), row.createdAtMicros(), 0));
  }

  @Override
  public List<Open> open(long partitionId, List<Long> groupIds, long offset) {
    beforeOpenRows.run();
    return storage.openMessagesOf(partitionId).stream()
        .filter(row -> row.offset() == offset && groupIds.contains(row.groupId()))
        .map(row ->
            new Open(
                row.groupId(),
                row.leased(),
                row.deliveries(),
                row.firstDeliveredMicros(),
                row.dueAtMicros()))
        .toList();
  }

  @Override
  public List<Letter> letters(long partitionId, long offset) {
    return lettersOf(partitionId)
        .filter(row -> row.offset() == offset)
        .map(row -> new Letter(row.id(), row.group(), row.error()))
        .toList();
  }

  private Stream<DeadLetterRow> lettersOf(long partitionId) {
    return storage.deadLetters().stream().filter(row -> row.partitionId() == partitionId);
  }
}
