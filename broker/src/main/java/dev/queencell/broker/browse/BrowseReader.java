package dev.queencell.broker.browse;

import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Reads where messages are, without reading them: every statement goes by primary key, and for each
 * partition or span that it names. Not thread-safe: one per session.
 */
public final class BrowseReader {
  private static final Statements SQL = Statements.beside(BrowseReader.class);

  private final Tx tx;

  public BrowseReader(Connection session) {
    this.tx = new Tx(session, SQL);
  }

  /** A segment without its frames. */
  public record Head(long partitionId, long base, int count, long createdAtMicros) {
    public long end() {
      return base + count;
    }
  }

  /** A dead letter's story. */
  public record DeadLetter(String error, int retryCount) {}

  /** The newest segment at or below an offset, for each partition that has one. */
  public Map<Long, Head> headsAt(long[] partitionIds, long[] offsets) throws SQLException {
    return tx.byId("find_segments_at", BrowseReader::head, partitionIds, offsets);
  }

  /** Up to {@code limit} segments of a partition that begin below an offset, newest first. */
  public List<Head> headsBelow(long partitionId, long below, int limit) throws SQLException {
    return tx.list("read_heads_back", BrowseReader::head, partitionId, below, limit);
  }

  /** A message's place. */
  public record Address(long partitionId, long offset) {}

  /** The dead letters within some segments. */
  public Set<Address> deadOffsets(List<Head> heads) throws SQLException {
    return Set.copyOf(
        tx.list(
            "dead_offsets",
            row -> new Address(row.getLong(1), row.getLong(2)),
            heads.stream().mapToLong(Head::partitionId).toArray(),
            heads.stream().mapToLong(Head::base).toArray(),
            heads.stream().mapToLong(Head::end).toArray()));
  }

  /** The newest dead letter of a message; null when there is none. */
  public DeadLetter deadLetter(long partitionId, long offset) throws SQLException {
    Tx.Row<DeadLetter> letter = row -> new DeadLetter(row.getString(1), row.getInt(2));
    return tx.one("dead_letter_of", letter, partitionId, offset).orElse(null);
  }

  private static Head head(ResultSet row) throws SQLException {
    return new Head(row.getLong(1), row.getLong(2), row.getInt(3), row.getLong(4));
  }
}
