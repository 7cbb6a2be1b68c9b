package dev.queencell.broker.storage;

import dev.queencell.broker.storage.Rows.OpenRow;
import java.sql.SQLException;
import java.util.List;

/**
 * Reads a consumer group's uncompleted messages in one partition that are tracked only in the
 * database: those deferred until a later time, and those offloaded from the broker's memory. Only
 * {@link #copies} reads message contents.
 */
public interface DeferredRows {
  /** Sort key of deferred messages: by due time, then by offset. */
  record DueKey(long dueMicros, long offset) implements Comparable<DueKey> {
    public static final DueKey START = new DueKey(0, -1);

    public static DueKey of(OpenRow row) {
      return new DueKey(row.dueAtMicros(), row.offset());
    }

    @Override
    public int compareTo(DueKey other) {
      return dueMicros == other.dueMicros
          ? Long.compare(offset, other.offset)
          : Long.compare(dueMicros, other.dueMicros);
    }
  }

  /** The first deferred rows after a key that are due at a time, and the first that is not due. */
  List<OpenRow> byTime(DueKey after, long nowMicros, int dueRowsMax) throws SQLException;

  /** The rows at some offsets, by offset. */
  List<OpenRow> byOffsets(List<Long> offsets) throws SQLException;

  /**
   * For each transaction key, given as its halves, the first deferred row that has it; by offset.
   */
  List<OpenRow> byKeys(List<Long> highs, List<Long> lows) throws SQLException;

  /**
   * Like {@link #byKeys}, among all rows in some offset ranges, each given by its first and last.
   */
  List<OpenRow> byKeysIn(List<Long> highs, List<Long> lows, List<Long> firsts, List<Long> lasts)
      throws SQLException;

  /** The message copies in the rows at some offsets, by offset, each as a one-message segment. */
  List<Segment> copies(List<Long> offsets) throws SQLException;
}
