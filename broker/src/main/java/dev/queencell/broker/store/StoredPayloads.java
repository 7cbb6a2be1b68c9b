package dev.queencell.broker.store;

import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Predicate;

/** Searches the stored payloads of whole tables, with a few rows in memory at a time. */
public final class StoredPayloads {
  private static final int FETCH_ROWS = 16;

  private StoredPayloads() {}

  /**
   * Reads the first row that has a wanted payload. Leaves the session in a transaction, since only
   * there are rows fetched in pieces.
   *
   * @param query gives {@code bytes}, and the {@code codec} of a segment or null for a single value
   */
  public static <T> Optional<T> first(
      Connection session, String query, Predicate<Slice> wanted, Tx.Row<T> row)
      throws SQLException {
    session.setAutoCommit(false);
    try (var statement = session.createStatement()) {
      statement.setFetchSize(FETCH_ROWS);
      var rows = statement.executeQuery(query);
      while (rows.next()) {
        var bytes = rows.getBytes("bytes");
        if (rows.getObject("codec") == null
            ? wanted.test(Slice.of(bytes))
            : anyFrame(SegmentCodec.unpack(rows.getShort("codec"), bytes), wanted)) {
          return Optional.of(row.read(rows));
        }
      }
      return Optional.empty();
    }
  }

  private static boolean anyFrame(byte[] frames, Predicate<Slice> wanted) {
    for (var frame = new Frames.Reader(frames); frame.next(); ) {
      if (wanted.test(frame.payload())) {
        return true;
      }
    }
    return false;
  }
}
