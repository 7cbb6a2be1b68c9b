package dev.queencell.broker.storage;

import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.DeferredTotals;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.RetryRow;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Reads the database rows of partitions that are paged out of the broker's memory. Every read uses
 * an index and returns a bounded number of rows. Not thread-safe.
 */
public interface PagedRows {
  /** A sort order for scanning a queue's paged-out partitions. Ties are broken by name. */
  enum Order {
    /** The only order that includes the partitions in memory. */
    NAME,
    LAST_WRITE,
    LAST_WRITE_DESCENDING,
    /** Only partitions with messages. */
    OLDEST_MESSAGE,
    /** Only empty partitions. */
    LAST_USE,
    /** Only partitions with a delayed backlog. */
    DUE,
    /** Only partitions that were paged out with a running delay or with deferred messages. */
    LAST_DUE
  }

  /**
   * A keyset position for scanning partitions in an {@link Order}: a time, then a name. Names
   * compare by their code points, as in the index.
   */
  record Position(long micros, String name) implements Comparable<Position> {
    public static final Position START = before(0);
    public static final Position END = before(Long.MAX_VALUE);

    /** The position before all partitions with the given time. */
    public static Position before(long micros) {
      return new Position(micros, "");
    }

    public boolean isEnd() {
      return micros == Long.MAX_VALUE;
    }

    /** This position, or the one before the given time if this position is not earlier. */
    public Position rewoundTo(long otherMicros) {
      return micros < otherMicros ? this : before(otherMicros);
    }

    @Override
    public int compareTo(Position other) {
      return micros == other.micros
          ? compareNames(name, other.name)
          : Long.compare(micros, other.micros);
    }

    public static int compareNames(String a, String b) {
      for (int i = 0; i < Math.min(a.length(), b.length()); i++) {
        if (a.charAt(i) != b.charAt(i)) {
          return Integer.compare(a.codePointAt(i), b.codePointAt(i));
        }
      }
      return a.length() - b.length();
    }
  }

  /**
   * A partition's database row, with the columns that paging it out of memory has set.
   *
   * @param epoch 0 unless the partition is paged out
   * @param dueMicros when a delayed backlog falls due, or a deferred message expires; 0 for neither
   * @param lastDueMicros when the last delayed job falls due; 0 if the partition had neither a
   *     running delay nor a deferred message at the page-out
   */
  record Row(
      PartitionRow identity,
      Contents contents,
      long epoch,
      long usedMicros,
      long dueMicros,
      long lastDueMicros,
      DeferredTotals deferred) {
    /** The {@link #dueMicros}, or {@code Long.MAX_VALUE} for never. */
    public long wakeMicros() {
      return dueMicros == 0 ? Long.MAX_VALUE : dueMicros;
    }

    public Position positionIn(Order order) {
      long micros =
          switch (order) {
            case NAME -> 0;
            case LAST_WRITE, LAST_WRITE_DESCENDING ->
                Math.max(identity.createdAtMicros(), contents.newestAtMicros());
            case OLDEST_MESSAGE -> contents.oldestAtMicros();
            case LAST_USE -> usedMicros;
            case DUE -> dueMicros;
            case LAST_DUE -> lastDueMicros;
          };
      return new Position(micros, identity.name());
    }
  }

  /**
   * Filter for the paged-out partitions whose messages a {@link Scan} may add up in SQL. A
   * partition with deferred messages never qualifies.
   *
   * @param purgedEpoch the partitions of earlier epochs count as empty
   * @param beforeEpoch a selected partition was paged out before this epoch
   * @param sinceMicros a selected partition has no older message
   */
  record Summable(long purgedEpoch, long beforeEpoch, long sinceMicros) {}

  /**
   * A request to add up a bounded range of a queue's paged-out partitions, in order of last write.
   */
  record Scan(long queueId, Position after, int rowsMax, Summable summable, StoredSize size) {
    public Scan limit(int rows) {
      return new Scan(queueId, after, rows, summable, size);
    }
  }

  /**
   * The result of a {@link Scan} over paged-out partitions: the totals of those that passed its
   * filter. Empty partitions count only as scanned.
   *
   * @param otherIds the partitions that did not pass the filter
   * @param next the position after which the next scan begins, or the end
   */
  record Sum(
      int scanned, long partitions, long messages, long bytes, Set<Long> otherIds, Position next) {}

  /**
   * A query for the paged-out partitions of a queue in which a consumer group may have a due
   * message, in id order.
   *
   * @param sinceMicros a selected partition was last written then or later
   * @param includesUnready also those that were not {@linkplain Rows.PagedRow#isReady ready}
   * @param scannedMax the search stops after this many partitions, and returns the last one in any
   *     case, so that the next search can continue from there
   * @param unfinishedFor leaves out the partitions that this group has finished, at the cost of a
   *     lookup of its cursor in each; 0 for no group
   * @param placedEpoch that group's cursors of earlier epochs have moved since they were stored
   */
  record Candidates(
      long queueId,
      long afterId,
      long sinceMicros,
      boolean includesUnready,
      int scannedMax,
      int rowsMax,
      long unfinishedFor,
      long placedEpoch) {}

  /** Returns no row only if no further partition is selected. */
  List<Row> candidates(Candidates wanted) throws SQLException;

  Sum sum(Scan scan) throws SQLException;

  /** Looks up partitions by pairs of queue id and name; missing ones are left out. */
  List<Row> named(long[] queueIds, List<String> names) throws SQLException;

  /** Looks up partitions of any queue by id; missing ones are left out. */
  List<Row> numbered(long[] partitionIds) throws SQLException;

  List<Row> page(long queueId, Order order, Position after, int rowsMax) throws SQLException;

  /** Visits the cursors of some partitions, also those of deleted groups. */
  void cursors(
      long[] partitionIds,
      Consumer<CursorRow> each,
      Consumer<RateRow> rates,
      Consumer<RetryRow> retries)
      throws SQLException;

  /** Visits the open messages of some groups in some partitions. */
  void openMessages(long[] partitionIds, long[] groupIds, Consumer<OpenRow> each)
      throws SQLException;

  /** The number of dead letters by partition; a partition without any may be missing. */
  Map<Long, Long> deadLetters(long queueId, long[] partitionIds) throws SQLException;

  /**
   * Counts the partitions that a load would read. The scan also marks the index entries of
   * paged-out partitions as dead, so that no load has to visit their rows before the next vacuum.
   */
  long countLoaded(long queueId) throws SQLException;
}
