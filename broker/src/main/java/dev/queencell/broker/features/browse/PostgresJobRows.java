package dev.queencell.broker.features.browse;

import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.SqlFunction;
import dev.queencell.broker.storage.StoredSegments;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.util.List;
import java.util.Optional;

/** Reads {@link JobRows} from PostgreSQL, each call under a permit of the request's tenant. */
record PostgresJobRows(WriterCalls calls) implements JobRows {
  private static final Statements SQL = Statements.beside(PostgresJobRows.class);

  private static final Tx.Row<Segment> COPY =
      row -> new Segment(row.getLong(1), 1, row.getLong(2), row.getBytes(3));

  @Override
  public <T> T segments(SqlFunction<StoredSegments, T> reading) {
    return calls.readSegments(reading::apply);
  }

  @Override
  public Optional<JobState.Stored> deferred(
      long partitionId, List<Long> groupIds, TransactionKey key) {
    return calls
        .lookUp(
            SQL,
            lookup -> {
              lookup.addProbes(groupIds.size());
              var copy =
                  lookup.one(
                      "find_deferred", COPY, array(groupIds), partitionId, key.high(), key.low());
              copy.ifPresent(found -> lookup.addBytes(found.frames().length));
              return copy;
            })
        .map(JobState.Stored::of);
  }

  @Override
  public CopyScan copy(long partitionId, TransactionKey key, long lastOffset, long rowsMax) {
    Object[] arguments = {key.high(), key.low(), lastOffset, partitionId, rowsMax, rowsMax};
    var row = calls.read(SQL, tx -> tx.one("find_copy", COPY, arguments));
    var found = row.filter(copy -> copy.frames() != null);
    return new CopyScan(found, row.isPresent() && found.isEmpty());
  }

  @Override
  public Optional<JobState.Stored> dead(long partitionId, Slice transactionId) {
    Tx.Row<JobState.Stored> job = row -> new JobState.Stored(row.getLong(1), row.getLong(2), 0);
    return newestLetters(tx -> tx.list("find_dead", job, partitionId, transactionId.toBytes()))
        .stream()
        .findFirst();
  }

  @Override
  public List<Open> open(long partitionId, List<Long> groupIds, long offset) {
    Tx.Row<Open> open =
        row ->
            new Open(
                row.getLong(1), row.getBoolean(2), row.getInt(3), row.getLong(4), row.getLong(5));
    return calls.lookUp(
        SQL,
        lookup -> {
          lookup.addProbes(groupIds.size());
          return lookup.list("open_rows_at", open, array(groupIds), partitionId, offset);
        });
  }

  @Override
  public List<Letter> letters(long partitionId, long offset) {
    return newestLetters(tx -> tx.list("letters_at", Letter.class, partitionId, offset));
  }

  /** A dead letter that is found may be the newest of any number, all of which were read. */
  private <T> List<T> newestLetters(SqlFunction<Tx, List<T>> query) {
    return calls.lookUp(
        SQL,
        lookup -> {
          var letters = query.apply(lookup);
          if (!letters.isEmpty()) {
            lookup.markAsScan();
          }
          return letters;
        });
  }

  private static long[] array(List<Long> ids) {
    return ids.stream().mapToLong(Long::longValue).toArray();
  }
}
