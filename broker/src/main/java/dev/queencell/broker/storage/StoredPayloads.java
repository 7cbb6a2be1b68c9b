package dev.queencell.broker.storage;

import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Predicate;
import org.postgresql.PGStatement;

/**
 * Scans a whole table for a stored payload that matches a predicate, with only a few rows in memory
 * at a time.
 */
public final class StoredPayloads {
  private static final Statements SQL = Statements.beside(StoredPayloads.class);

  /** A segment may have many MiB, so larger rows are fetched one by one, in a second pass. */
  private static final int SMALL_BYTES_MAX = 32 * 1024;

  private static final int SMALL_FETCH_ROWS = 32;

  /** Makes the driver request binary values from the start; as text they take twice the heap. */
  private static final int BINARY_AT_ONCE = -1;

  private StoredPayloads() {}

  /**
   * Reads one row that has a matching payload. Leaves the session in a transaction, since only
   * there are rows fetched in batches.
   *
   * @param query selects {@code bytes}, and the {@code codec} of a segment or null for a single
   *     value
   */
  public static <T> Optional<T> first(
      Connection session, String query, Predicate<Slice> wanted, Tx.Row<T> row)
      throws SQLException {
    session.setAutoCommit(false);
    var found = firstOfSize(session, query, false, wanted, row);
    return found.isPresent() ? found : firstOfSize(session, query, true, wanted, row);
  }

  private static <T> Optional<T> firstOfSize(
      Connection session, String query, boolean large, Predicate<Slice> wanted, Tx.Row<T> row)
      throws SQLException {
    var ofSize = SQL.named("payloads_of_size").formatted(query.replaceFirst(";$", ""));
    try (var statement = session.prepareStatement(ofSize)) {
      statement.unwrap(PGStatement.class).setPrepareThreshold(BINARY_AT_ONCE);
      statement.setInt(1, SMALL_BYTES_MAX);
      statement.setBoolean(2, large);
      statement.setFetchSize(large ? 1 : SMALL_FETCH_ROWS);
      var rows = statement.executeQuery();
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
