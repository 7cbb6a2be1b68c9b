package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.FencedSession;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.platform.sql.Commits;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Writes the broker's commits to PostgreSQL, one at a time, through one session that is terminated
 * if another broker takes over.
 *
 * <p>The common case is a single round trip: messages, partitions, key-value and timer rows,
 * deduplication keys and consumer positions are sent as one compound statement, which PostgreSQL
 * runs as an implicit transaction. Each combination of statements is prepared once. Large commits,
 * and those with infrequent kinds of rows, use an explicit transaction and binary COPY.
 */
final class PostgresJournal implements Journal {
  private static final Statements SQL = Statements.beside(PostgresJournal.class);

  /** Up to this many segment rows go in the compound statement; for more, COPY is as cheap. */
  private static final int COMPOUND_ROWS_MAX = 512;

  private static final long COMPOUND_BYTES_MAX = 1024 * 1024;

  /**
   * Cursors are locked in the order of the sorted arrays, which only a nested loop over the primary
   * key does; one generic plan serves any number of rows. A row's newest version comes first in a
   * backward scan of its index, while a sort would read all versions.
   */
  static final String SESSION_SETTINGS =
      "SET enable_hashjoin = off; SET enable_mergejoin = off; SET enable_seqscan = off;"
          + " SET plan_cache_mode = force_generic_plan; SET jit = off; SET enable_sort = off;"
          + " SET statement_timeout = '30s'";

  private static final Comparator<CursorRow> KEY_ORDER =
      Comparator.comparingLong(CursorRow::partitionId).thenComparingLong(CursorRow::groupId);

  private final Connection connection;
  private final Statements statements;
  private final CommitWatch watch;
  private final Disk disk;
  private final Map<List<String>, String> compounds = new HashMap<>();
  private final SpaceGenerations generations = new SpaceGenerations();
  private long commits;
  private volatile long commitUnderWay;

  PostgresJournal(Connection connection, Statements statements, CommitWatch watch, Disk disk) {
    this.disk = disk;
    this.connection = connection;
    this.statements = statements;
    this.watch = watch;
  }

  /** Opens the session of the writer in the given epoch. */
  static Journal open(Database database, long epoch, CommitWatch watch) throws SQLException {
    var session = FencedSession.enter(database, "journal", epoch);
    return new PostgresJournal(
        Database.withSettings(session, SESSION_SETTINGS), SQL, watch, database.disk());
  }

  @Override
  public void write(Commit commit) throws SQLException {
    commit.newCursors.sort(KEY_ORDER);
    commit.changedCursors.sort(KEY_ORDER);
    commit.restoredCursors.sort(KEY_ORDER);
    watch.beforeSend(commit);
    disk.write(() -> send(commit));
    generations.committed(commit.entries);
    watch.afterCommit(commit);
  }

  private void send(Commit commit) throws SQLException {
    commitUnderWay = ++commits;
    try {
      if (commit.isPlain()
          && commit.segments.size() <= COMPOUND_ROWS_MAX
          && commit.segmentBytes <= COMPOUND_BYTES_MAX) {
        writeCompound(commit);
      } else {
        writeTransaction(commit);
      }
    } finally {
      commitUnderWay = 0;
    }
  }

  @Override
  public long commitUnderWay() {
    return commitUnderWay;
  }

  /** The statements of the hot path that follow the segments. */
  private List<Part> hotParts(Commit commit) {
    var parts = new ArrayList<Part>();
    if (!commit.partitions.isEmpty()) {
      parts.add(Part.partitions(commit.partitions));
    }
    commit.entries.addTo(parts, generations);
    if (!commit.hashes.isEmpty()) {
      parts.add(Part.hashes(commit.hashes));
    }
    if (!commit.newCursors.isEmpty()) {
      parts.add(Part.newCursors(commit.newCursors));
    }
    if (!commit.changedCursors.isEmpty()) {
      parts.add(Part.changedCursors(commit.changedCursors, commit.changedCursors.size()));
    }
    if (commit.appendsToLog()) {
      var cursors = CursorLog.encode(commit.loggedCursors, commit.cursorLogStamp);
      parts.add(
          Part.of("cursor_log/append", commit.cursorLogStamp, cursors, commit.leases.encode()));
    }
    commit.open.addTo(parts);
    commit.paging.addTo(parts);
    return parts;
  }

  private void writeCompound(Commit commit) throws SQLException {
    var parts = hotParts(commit);
    if (!commit.segments.isEmpty()) {
      parts.addFirst(Part.segments(commit.segments));
    }
    var names = new ArrayList<String>(parts.size());
    parts.forEach(part -> names.add(part.statement()));
    var sql = compounds.computeIfAbsent(names, this::compound);
    try (var statement = connection.prepareStatement(sql)) {
      int at = 1;
      for (var part : parts) {
        for (var parameter : part.parameters()) {
          statement.setObject(at++, parameter);
        }
      }
      statement.execute();
      Commits.requireConfirmed(statement.getWarnings());
    }
  }

  private String compound(List<String> names) {
    var sql = new StringBuilder();
    names.forEach(name -> sql.append(statements.named(name)).append(";\n"));
    return sql.toString();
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
    var tx = new Tx(connection, statements);
    // A name may be reused in the same commit, so the old row is deleted first.
    delete(tx, "delete_queues", commit.deletedQueues);
    delete(tx, "delete_groups", commit.deletedGroups);
    RareRows.write(tx, commit);

    if (!commit.segments.isEmpty()) {
      SegmentCopy.write(connection, statements.named("copy_segments"), commit.segments);
    }
    for (var part : hotParts(commit)) {
      part.write(tx);
    }
    if (!commit.restoredCursors.isEmpty()) {
      Part.changedCursors(commit.restoredCursors, 0).write(tx);
    }
    if (commit.cursorLogGoneFrom != 0) {
      tx.change("cursor_log/delete", commit.cursorLogGoneFrom);
    }
    if (!commit.contents.isEmpty()) {
      Part.contents(commit.contents).write(tx);
    }
    delete(tx, "delete_partitions", commit.deletedPartitions);
  }

  private static void delete(Tx tx, String statement, List<Long> ids) throws SQLException {
    if (!ids.isEmpty()) {
      tx.change(statement, Part.longs(ids, Long::longValue));
    }
  }

  @Override
  public void close() {
    Database.abort(connection);
  }
}
