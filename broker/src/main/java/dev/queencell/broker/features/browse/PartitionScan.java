package dev.queencell.broker.features.browse;

import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.engine.PartitionState.StoredQueue;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.features.browse.Bookmark.PartitionKey;
import dev.queencell.broker.features.browse.Bookmark.Range;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.LogCalls;
import dev.queencell.platform.sql.Statements;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Finds the partitions of the selected queues that may hold a message for a request that lists
 * stored messages, in bounded steps however many there are. PostgreSQL filters their rows by time
 * and by transaction id (the producer's id for a message). The scan is ordered by queue and
 * partition name, because no push changes that order, so a scan that a later request continues
 * misses no partition.
 *
 * @param partitionName null for all
 * @param fromMicros of the oldest wanted message
 */
record PartitionScan(
    WriterCalls calls, Scope scope, String partitionName, long fromMicros, PayloadSearch search) {
  private static final Statements SQL = Statements.beside(PartitionScan.class);

  /** The rows that one statement filters. */
  private static final int STEP_PARTITIONS = 2_000;

  /**
   * A range ends after this many statements, or once it has {@link MessageBrowser#PARTITIONS_MAX}
   * candidates.
   */
  private static final int STEPS_MAX = 100;

  /** A range that is scanned again may have grown, up to this many times those limits. */
  private static final int GROWTH_MAX = 10;

  /**
   * The partitions in one scanned range that may hold a matching message.
   *
   * @param rest where the next range begins; null when all partitions are scanned
   */
  record Found(List<PartitionState> partitions, Range range, Bookmark rest) {}

  /**
   * A partition's row as the scan reads it.
   *
   * @param isLoaded the partition is in the writer's memory, so the row may be stale
   * @param fits the partition passes the scan's filter
   * @param isLast the last row of a full step, which is returned even if it does not pass
   */
  private record Row(
      long id,
      String name,
      long firstOffset,
      long nextOffset,
      boolean isLoaded,
      boolean fits,
      boolean isLast) {}

  /**
   * Scans a range, and chooses its end if it has none yet.
   *
   * @param isLate ends such a range early, after at least one step
   */
  Found scan(Range range, BooleanSupplier isLate) {
    boolean isOpen = range.last().equals(PartitionKey.NONE);
    var found = new ArrayList<PartitionState>();
    var last = range.after();
    int steps = 0;
    for (var queue : new LogCalls(calls).storedQueues(scope, range.after().queue())) {
      var after = queue.name().equals(last.queue()) ? last.partition() : "";
      for (; after != null; steps++) {
        var at = new PartitionKey(queue.name(), after);
        if (!isOpen && compare(at, range.last()) >= 0) {
          break;
        }
        if (isOpen && steps > 0 && (exceeds(found, steps, 1) || isLate.getAsBoolean())) {
          return new Found(
              found,
              new Range(range.ceiling(), range.after(), last),
              Bookmark.scanning(range.ceiling(), at));
        }
        if (exceeds(found, steps, GROWTH_MAX)) {
          throw Bookmark.invalid();
        }
        var rows = read(queue, after, range);
        var inRange =
            rows.stream()
                .filter(row ->
                    isOpen || compare(new PartitionKey(queue.name(), row.name), range.last()) <= 0);
        found.addAll(candidates(queue, inRange.filter(this::isWanted).toList()));
        last = rows.isEmpty() ? last : new PartitionKey(queue.name(), rows.getLast().name);
        after = !rows.isEmpty() && rows.getLast().isLast ? last.partition() : null;
      }
    }
    return isOpen
        ? new Found(found, new Range(range.ceiling(), range.after(), last), null)
        : new Found(found, range, Bookmark.scanning(range.ceiling(), range.last()));
  }

  private static boolean exceeds(List<PartitionState> found, int steps, int factor) {
    return found.size() >= factor * MessageBrowser.PARTITIONS_MAX || steps >= factor * STEPS_MAX;
  }

  private static int compare(PartitionKey one, PartitionKey other) {
    return one.queue().equals(other.queue())
        ? Position.compareNames(one.partition(), other.partition())
        : one.queue().compareTo(other.queue());
  }

  private List<Row> read(StoredQueue queue, String after, Range range) {
    long toMicros = range.ceiling().micros();
    return calls.read(
        SQL,
        tx ->
            tx.list(
                "scan_partitions",
                Row.class,
                queue.id(),
                after,
                STEP_PARTITIONS,
                fromMicros,
                toMicros,
                queue.purgedEpoch()));
  }

  private boolean isWanted(Row row) {
    return row.fits && (partitionName == null || partitionName.equals(row.name));
  }

  private List<PartitionState> candidates(StoredQueue queue, List<Row> rows) {
    var states = new ArrayList<PartitionState>();
    var loaded = new ArrayList<PartitionId>();
    for (var row : rows) {
      if (row.isLoaded) {
        loaded.add(new PartitionId(queue.id(), row.id));
      } else {
        states.add(queue.partition(row.id, row.name, row.firstOffset, row.nextOffset));
      }
    }
    if (!loaded.isEmpty()) {
      states.addAll(new LogCalls(calls).states(scope.tenant(), loaded));
    }
    return search.mayHoldId(calls, states);
  }
}
