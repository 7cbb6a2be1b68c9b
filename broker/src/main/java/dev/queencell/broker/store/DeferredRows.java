package dev.queencell.broker.store;

import dev.queencell.broker.store.Rows.OpenRow;
import java.sql.SQLException;
import java.util.List;

/** The durable rows of one cursor's deferred messages, without their copies. */
public interface DeferredRows {
  /** A place in the order in which deferred messages fall due. */
  record Place(long dueMicros, long offset) implements Comparable<Place> {
    public static final Place START = new Place(0, -1);

    public static Place of(OpenRow row) {
      return new Place(row.dueAtMicros(), row.offset());
    }

    @Override
    public int compareTo(Place other) {
      return dueMicros == other.dueMicros
          ? Long.compare(offset, other.offset)
          : Long.compare(dueMicros, other.dueMicros);
    }
  }

  /** The first rows behind a place that are due at a time, and the first row that is not due. */
  List<OpenRow> byTime(Place after, long nowMicros, int dueRowsMax) throws SQLException;

  /** The rows at some offsets, by offset. */
  List<OpenRow> byOffsets(List<Long> offsets) throws SQLException;

  /** For each transaction key, given as its halves, the first row that has the key; by offset. */
  List<OpenRow> byKeys(List<Long> highs, List<Long> lows) throws SQLException;
}
