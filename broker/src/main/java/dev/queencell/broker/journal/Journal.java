package dev.queencell.broker.journal;

import dev.queencell.broker.store.Database;
import dev.queencell.broker.store.FencedSession;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.http.sql.Commits;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/**
 * Writes commits through one fenced session, one at a time.
 *
 * <p>The hot path is a single round trip: segments, entries, transaction keys and cursors go as one
 * compound statement, which PostgreSQL runs as one implicit transaction and commits at its end.
 * Every part is prepared once per number of rows. Large gatherings go by binary COPY in an explicit
 * transaction, as does everything rare.
 *
 * <p>{@link #write} returns after the commit. When it throws, {@link Database#sessionLost} tells
 * the two cases apart: the commit is in doubt, since the session is gone or no standby confirmed
 * it, or PostgreSQL refused it and nothing was written. Not thread-safe.
 */
public final class Journal implements AutoCloseable {
  private static final Statements SQL = Statements.beside(Journal.class);

  /** Up to here rows go as VALUES, above by COPY. */
  private static final int VALUES_ROWS_MAX = 64;

  private static final long VALUES_BYTES_MAX = 1024 * 1024;

  /**
   * Cursors are locked in the order of the sorted arrays, which only a nested loop over the primary
   * key does; a plan made once for any number of rows is the plan wanted.
   */
  private static final String SESSION_SETTINGS =
      "SET enable_hashjoin = off; SET enable_mergejoin = off; SET enable_seqscan = off;"
          + " SET plan_cache_mode = force_generic_plan; SET jit = off;"
          + " SET statement_timeout = '30s'";

  private static final String SEGMENT_ROW = "(?, ?, ?, ?, ?, ?, ?)";

  private static final Comparator<CursorRow> KEY_ORDER =
      Comparator.comparingLong(CursorRow::partitionId).thenComparingLong(CursorRow::groupId);

  private final Connection connection;
  private final Statements statements;
  private final Arrays arrays;
  private final CommitWatch watch;
  private final Map<Integer, String> compounds = new HashMap<>();
  private long commits;
  private volatile long commitUnderWay;

  private Journal(Connection connection, Statements statements, CommitWatch watch)
      throws SQLException {
    this.connection = connection;
    this.arrays = new Arrays(connection);
    this.statements = statements;
    this.watch = watch;
  }

  /** Opens the session of the writer in the given epoch. */
  public static Journal open(Database database, long epoch, CommitWatch watch) throws SQLException {
    return open(FencedSession.enter(database, "journal", epoch), SESSION_SETTINGS, SQL, watch);
  }

  /** Opens a session that can write only temporary copies of the tables, which end with it. */
  public static Journal openScratch(Database database) throws SQLException {
    var setUp = SQL.named("scratch_tables") + ";" + SESSION_SETTINGS;
    return open(database.open("warm-up"), setUp, SQL.moved("queen", "pg_temp"), CommitWatch.NONE);
  }

  private static Journal open(
      Connection connection, String setUp, Statements statements, CommitWatch watch)
      throws SQLException {
    try (var statement = connection.createStatement()) {
      statement.execute(setUp);
      return new Journal(connection, statements, watch);
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  /** Makes a commit durable. */
  public void write(Commit commit) throws SQLException {
    commit.newCursors.sort(KEY_ORDER);
    commit.changedCursors.sort(KEY_ORDER);
    watch.beforeSend(commit);
    commitUnderWay = ++commits;
    if (commit.isPlain()
        && commit.segments.size() <= VALUES_ROWS_MAX
        && commit.segmentBytes() <= VALUES_BYTES_MAX) {
      writeCompound(commit);
    } else {
      writeTransaction(commit);
    }
    commitUnderWay = 0;
    watch.afterCommit(commit);
  }

  /** The number of the commit that waits for PostgreSQL now; 0 for none. For any thread. */
  public long commitUnderWay() {
    return commitUnderWay;
  }

  private void writeCompound(Commit commit) throws SQLException {
    int shape =
        (commit.segments.size() << 4)
            | (commit.entries.isEmpty() ? 0 : 8)
            | (commit.hashes.isEmpty() ? 0 : 4)
            | (commit.newCursors.isEmpty() ? 0 : 2)
            | (commit.changedCursors.isEmpty() ? 0 : 1);
    try (var statement =
        connection.prepareStatement(compounds.computeIfAbsent(shape, this::compound))) {
      int at = 1;
      at = bindSegments(statement, commit, at);
      if (!commit.entries.isEmpty()) {
        at = commit.entries.bind(statement, at);
      }
      if (!commit.hashes.isEmpty()) {
        at = arrays.bindHashes(statement, commit.hashes, at);
      }
      if (!commit.newCursors.isEmpty()) {
        at = arrays.bindCursors(statement, commit.newCursors, at);
      }
      if (!commit.changedCursors.isEmpty()) {
        at = arrays.bindCursors(statement, commit.changedCursors, at);
        statement.setInt(at, commit.changedCursors.size());
      }
      statement.execute();
      Commits.requireConfirmed(statement.getWarnings());
    }
  }

  private String compound(int shape) {
    var sql = new StringBuilder();
    int segments = shape >> 4;
    if (segments > 0) {
      sql.append(statements.named("insert_segments")).append('\n').append(SEGMENT_ROW);
      sql.repeat(", " + SEGMENT_ROW, segments - 1).append(";\n");
    }
    if ((shape & 8) != 0) {
      sql.append(statements.named("write_entries")).append(";\n");
    }
    if ((shape & 4) != 0) {
      sql.append(statements.named("insert_hashes")).append(";\n");
    }
    if ((shape & 2) != 0) {
      sql.append(statements.named("insert_cursors")).append(";\n");
    }
    if ((shape & 1) != 0) {
      sql.append(statements.named("update_cursors")).append(";\n");
    }
    return sql.toString();
  }

  private static int bindSegments(PreparedStatement statement, Commit commit, int from)
      throws SQLException {
    int at = from;
    for (var row : commit.segments) {
      statement.setLong(at, row.partitionId());
      statement.setLong(at + 1, row.base());
      statement.setInt(at + 2, row.count());
      statement.setShort(at + 3, row.codec());
      statement.setShort(at + 4, row.slot());
      statement.setLong(at + 5, row.createdAtMicros());
      statement.setBytes(at + 6, row.frames());
      at += 7;
    }
    return at;
  }

  private void writeTransaction(Commit commit) throws SQLException {
    connection.setAutoCommit(false);
    try {
      writeParts(commit);
      connection.clearWarnings();
      connection.commit();
      Commits.requireConfirmed(connection.getWarnings());
    } catch (SQLException e) {
      if (!Database.sessionLost(e)) {
        connection.rollback();
      }
      throw e;
    } finally {
      if (!connection.isClosed()) {
        connection.setAutoCommit(true);
      }
    }
  }

  private void writeParts(Commit commit) throws SQLException {
    for (var change : commit.changes) {
      change.write(connection);
    }
    // A name may be another's in the same commit: what had it goes first.
    if (!commit.deletedQueues.isEmpty()) {
      run("delete_queues", s -> arrays.bindIds(s, commit.deletedQueues));
    }
    if (!commit.deletedGroups.isEmpty()) {
      run("delete_groups", s -> arrays.bindIds(s, commit.deletedGroups));
    }
    RareRows.write(new Tx(connection, statements), commit);
    if (!commit.entries.isEmpty()) {
      run("write_entries", s -> commit.entries.bind(s, 1));
    }
    if (!commit.partitions.isEmpty()) {
      run("insert_partitions", s -> arrays.bindPartitions(s, commit.partitions));
    }
    if (!commit.segments.isEmpty()) {
      SegmentCopy.write(connection, statements.named("copy_segments"), commit.segments);
    }
    if (!commit.hashes.isEmpty()) {
      run("insert_hashes", s -> arrays.bindHashes(s, commit.hashes, 1));
    }
    if (!commit.newCursors.isEmpty()) {
      run("insert_cursors", s -> arrays.bindCursors(s, commit.newCursors, 1));
    }
    if (!commit.changedCursors.isEmpty()) {
      run(
          "update_cursors",
          s ->
              s.setInt(
                  arrays.bindCursors(s, commit.changedCursors, 1), commit.changedCursors.size()));
    }
    if (!commit.contents.isEmpty()) {
      run("checkpoint_partitions", s -> arrays.bindContents(s, commit.contents));
    }
    if (!commit.deletedPartitions.isEmpty()) {
      run("delete_partitions", s -> arrays.bindIds(s, commit.deletedPartitions));
    }
  }

  /** Sets the parameters of a statement. */
  interface Binder {
    void bind(PreparedStatement statement) throws SQLException;
  }

  private void run(String name, Binder binder) throws SQLException {
    try (var statement = connection.prepareStatement(statements.named(name))) {
      binder.bind(statement);
      statement.execute();
    }
  }

  /** Cuts the session; a commit under way on another thread fails as lost, at once. */
  @Override
  public void close() {
    try {
      connection.abort(Runnable::run);
    } catch (SQLException e) {
      // The session is gone, which is what was wanted.
    }
  }
}
