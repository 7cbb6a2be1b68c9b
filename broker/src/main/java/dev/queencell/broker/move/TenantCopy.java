package dev.queencell.broker.move;

import static dev.queencell.broker.move.TenantTable.SQL;
import static dev.queencell.broker.move.TenantTable.refusal;

import dev.queencell.broker.move.CopyHead.Mark;
import dev.queencell.broker.move.CopyHead.Part;
import dev.queencell.broker.store.HistoryTiers;
import dev.queencell.broker.writer.MoveCalls;
import dev.queencell.platform.sql.Tx;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;
import org.postgresql.copy.CopyManager;

/**
 * A {@linkplain Part part} of a tenant's rows as a stream between two brokers. The source reads one
 * snapshot and the target writes one transaction, so the target finds the tenant as the source
 * would after a crash. Timers, retention and leases may go on at the source meanwhile: the target
 * does the same work again.
 *
 * <p>Segments and their transaction keys never change, so each stream has only those that are newer
 * than the stream before. They go straight into their tables, under their partitions' new numbers.
 * Until the tenant arrives, each such partition has a <em>placeholder</em>: a row that is named by
 * its former number, and whose queue is the move's id, negated. No such queue exists, so the writer
 * ignores the row; but no later term gives its number again, and retention removes what a move has
 * left like the partitions of any deleted queue.
 *
 * <p>The stream has a {@link CopyHead}, then for each table its description and its binary COPY,
 * each row behind its length. The length 0 ends a table. Payloads stay packed and sealed.
 */
final class TenantCopy {
  static final int BUFFER_BYTES = 64 * 1024;

  /** Cells fit each other only with the same format of the stream. */
  static final int FORMAT = 3;

  /** A binary COPY sends its signature, its flags and an empty extension with the first row. */
  private static final int COPY_HEADER_BYTES = 19;

  /**
   * One COPY at the target ends behind so many bytes. PostgreSQL gathers a thousand binary rows of
   * any size in memory and then stores them in one burst, which no rest between rows would pace.
   */
  private static final int COPY_BYTES = 512 * 1024;

  /** A row begins with the number of its columns, and the length of its first value. */
  private static final int ROW_HEADER_BYTES = 6;

  /**
   * More than the source creates during a move. The new numbers of partitions lie so far above the
   * former ones, so that no id means two partitions.
   */
  private static final long PARTITION_GAP = 1_000_000_000;

  /** The writer may still add to the history of so many minutes. */
  private static final int OPEN_MINUTES = 5;

  private final MoveCalls writer;
  private final Connection session;
  private final Tx tx;
  private final CopyManager copies;
  private final Part part;
  private final LongConsumer rest;
  private final List<TenantTable> tables;
  private final Map<String, Long> rows = new TreeMap<>();

  /** What is added to the arriving rows' broker times. */
  private long shiftMicros;

  /**
   * @param session names its tenant
   * @param rest is called between rows with the bytes stored since, unless the tenant waits for
   *     this part
   */
  TenantCopy(MoveCalls writer, Connection session, Part part, LongConsumer rest)
      throws SQLException {
    this.writer = writer;
    this.session = session;
    this.tx = new Tx(session, SQL);
    this.copies = session.unwrap(PGConnection.class).getCopyAPI();
    this.part = part;
    this.rest = part.pauses() ? _ -> {} : rest;
    this.tables = TenantTable.all(tx).stream().filter(table -> table.isIn(part)).toList();
  }

  void write(Mark after, OutputStream stream) throws SQLException, IOException {
    var out = new DataOutputStream(new BufferedOutputStream(stream, BUFFER_BYTES));
    // Every older segment is durable once the writer has answered, and so is in the snapshot.
    long untilMicros = part == Part.AHEAD ? writer.clockMicros() : Long.MAX_VALUE;
    tx.change("moves/name_span", after.micros(), untilMicros);
    var timeline = writer.term().timeline();
    if (after.micros() != 0 && timeline.steppedAtMicros() >= after.micros()) {
      throw refusal("its clock was stepped during the copy");
    }
    tx.change("moves/name_shifts", timeline.excessesInOrder(), timeline.starts());
    session.setAutoCommit(false);
    session.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
    var names = tables.stream().map(table -> "queen." + table.name());
    tx.onTables(names.collect(Collectors.joining(", "))).change("copy/hold_slots");
    tx.change("copy/take_snapshot");
    long highest = writer.reserveIds(0, 0, 0, 0).partitionId();
    long epoch = writer.term().epoch;
    new CopyHead(part, after, epoch, untilMicros, writer.version(), writer.clockMicros(), highest)
        .write(out);
    // The target compares the time in the head with its own.
    out.flush();
    for (var table : tables) {
      out.writeUTF(table.toString());
      var copy = copies.copyOut(table.copyOut());
      for (var row = copy.readFromCopy(); row != null; row = copy.readFromCopy()) {
        out.writeInt(row.length);
        out.write(row);
        rest.accept(0);
      }
      out.writeInt(0);
    }
    out.flush();
  }

  /**
   * Stores the stream behind its head, in a transaction that the caller commits; answers the rows
   * by table.
   */
  Map<String, Long> read(CopyHead head, long move, long shift, DataInputStream in)
      throws SQLException, IOException {
    shiftMicros = shift;
    tx.change("moves/name_shifts", new long[] {shift}, new long[] {0});
    session.setAutoCommit(false);
    LongUnaryOperator numbers = null;
    for (var table : tables) {
      if (!in.readUTF().equals(table.toString())) {
        throw refusal("the table %s differs between the cells".formatted(table.name()));
      }
      if (table.isLog()) {
        numbers = numbers == null ? placePartitions(move, head.highestPartition()) : numbers;
        receive(table, "queen." + table.name(), numbers, in);
      } else {
        tx.onTables(table.name(), table.columnList()).change("copy/stage");
        receive(table, "in_" + table.name(), null, in);
        if (shift != 0 && !table.shifted().equals(table.columnList())) {
          tx.onTables(table.name(), table.columnList(), table.shifted()).change("copy/shift");
        }
        tx.onTables(table.name()).change("copy/analyze");
      }
    }
    if (in.read() >= 0) {
      throw refusal("the source has more tables than this cell");
    }
    if (part.pauses()) {
      insert(head, move);
    } else if (part == Part.HISTORY) {
      addHistory();
    }
    rows.keySet().removeIf(name -> !part.pauses() && TenantTable.NUMBERED.contains(name));
    return rows;
  }

  /**
   * @param numbers changes the first value of each row, a partition's number; or null
   */
  private void receive(
      TenantTable table, String into, LongUnaryOperator numbers, DataInputStream in)
      throws SQLException, IOException {
    var sql = SQL.named("copy/in").formatted(into, table.columnList());
    var buffer = new byte[BUFFER_BYTES];
    var header = new byte[COPY_HEADER_BYTES];
    int length = in.readInt() - header.length;
    in.readFully(header);
    while (length > 0) {
      var copy = copies.copyIn(sql);
      copy.writeToCopy(header, 0, header.length);
      long bytes = 0;
      for (; length > 0 && bytes < COPY_BYTES; length = in.readInt()) {
        pass(table, length, numbers, in, buffer, copy);
        bytes += length;
      }
      rows.merge(table.name(), copy.endCopy(), Long::sum);
      rest.accept(bytes);
    }
  }

  /** Passes one row on. */
  private void pass(
      TenantTable table,
      int length,
      LongUnaryOperator numbers,
      DataInputStream in,
      byte[] buffer,
      CopyIn copy)
      throws SQLException, IOException {
    for (int left = length; left > 0; left -= BUFFER_BYTES) {
      int piece = Math.min(left, BUFFER_BYTES);
      in.readFully(buffer, 0, piece);
      // The trailer of a COPY is too short to hold a number.
      if (numbers != null && left == length && length > ROW_HEADER_BYTES) {
        var row = ByteBuffer.wrap(buffer);
        row.putLong(ROW_HEADER_BYTES, numbers.applyAsLong(row.getLong(ROW_HEADER_BYTES)));
        int at = valueAt(row, table.columns().indexOf("created_at_micros"));
        row.putLong(at, Math.max(1, row.getLong(at) + shiftMicros));
      }
      copy.writeToCopy(buffer, 0, piece);
    }
  }

  /** Where a column's value begins in a binary row; the values before it are short and not null. */
  private static int valueAt(ByteBuffer row, int column) {
    int at = ROW_HEADER_BYTES;
    for (int i = 0; i < column; i++) {
      at += row.getInt(at - Integer.BYTES) + Integer.BYTES;
    }
    return at;
  }

  /** Gives the staged partitions their placeholders; returns the new number of each former one. */
  private LongUnaryOperator placePartitions(long move, long highest) throws SQLException {
    long unplaced = tx.number("copy/count_unplaced", move);
    long before = writer.reserveIds(0, unplaced, 0, highest + PARTITION_GAP).partitionId();
    tx.change("copy/place", move, before);
    var formerIds = LongStream.builder();
    var newIds = LongStream.builder();
    tx.visit(
        "copy/placed",
        row -> {
          formerIds.add(row.getLong("former"));
          newIds.add(row.getLong("id"));
        });
    var former = formerIds.build().toArray();
    var present = newIds.build().toArray();
    if (Arrays.stream(present).anyMatch(id -> id <= highest)) {
      throw refusal("the source has created too many partitions during the move");
    }
    return id -> present[Arrays.binarySearch(former, id)];
  }

  private void insert(CopyHead head, long move) throws SQLException {
    var before = writer.reserveIds(rows.get("queues"), 0, rows.get("groups"), 0);
    tx.onTables("queues").change("copy/number", before.queueId());
    tx.onTables("groups").change("copy/number", before.groupId());
    tx.change("copy/adjust");
    tx.change("copy/note_shift", shiftMicros);
    tx.onTables("entries").change("copy/adjust_streams");
    tx.onTables("entry_spaces").change("copy/adjust_streams");
    var timeline = writer.term().timeline();
    tx.change(
        "copy/fit_entries",
        writer.term().nowMicros(),
        timeline.offsetMicros(),
        Move.UNSHIFTED_MICROS_MAX,
        timeline.excesses(),
        timeline.starts());
    tx.change("copy/drop_placeholders", move);
    for (var table : tables) {
      if (!table.isLog()) {
        tx.onTables(table.name(), table.columnList(), table.renumbered()).change("copy/insert");
      }
    }
    long versionLead = writer.keepVersionsAbove(head.version());
    long now = writer.term().nowMicros();
    tx.change("copy/resume_leases", now - (head.clockMicros() + shiftMicros));
    tx.change("copy/resume_clocks", now, versionLead);
  }

  /**
   * Adds the history to that of the queues which still exist. The writer waits for a row that this
   * transaction has locked, so the minutes that both may write come last.
   */
  private void addHistory() throws SQLException {
    tx.change("copy/find_queues");
    var queues = tx.list("copy/found_queues", Long.class);
    long open = TimeUnit.MICROSECONDS.toMinutes(writer.term().clock.wallMicros()) - OPEN_MINUTES;
    var history = tables.stream().filter(TenantTable::isHistory).toList();
    for (var table : history) {
      tx.onTables(table.name()).change("copy/index_history");
      for (long queue : queues) {
        addHistory(table, List.of(queue), 0, open);
        rest.accept(0);
      }
    }
    tx.change("copy/give_way");
    for (var table : history) {
      addHistory(table, queues, open, Integer.MAX_VALUE);
    }
    // Retention may be done with a deleted queue, and its number may be given again.
    if (tx.number("copy/hold_queues") < queues.size()) {
      throw refusal("a queue was deleted while its history arrived");
    }
  }

  private void addHistory(TenantTable table, List<Long> queues, long fromMinute, long toMinute)
      throws SQLException {
    var adding = HistoryTiers.ADDING.get(table.name());
    tx.onTables(table.name(), table.columnList(), table.renumbered(), adding)
        .change("copy/add_history", queues, fromMinute, toMinute);
  }
}
