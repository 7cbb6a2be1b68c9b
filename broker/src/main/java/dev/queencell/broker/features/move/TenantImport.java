package dev.queencell.broker.features.move;

import static dev.queencell.broker.features.move.MovedTable.SQL;
import static dev.queencell.broker.features.move.MovedTable.refusal;
import static dev.queencell.broker.features.move.TenantCopy.BUFFER_BYTES;

import dev.queencell.broker.features.move.CopyHead.Part;
import dev.queencell.broker.features.move.MovedTable.Stage;
import dev.queencell.broker.storage.HistoryTiers;
import dev.queencell.broker.storage.TenantTable;
import dev.queencell.broker.writer.calls.MoveCalls;
import dev.queencell.platform.sql.Tx;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;
import org.postgresql.copy.CopyManager;

/**
 * Imports a tenant that moves here from another cell (installation): stores the rows that the
 * source streams ({@link TenantCopy}) in one transaction. Rows get this cell's ids and timestamps.
 * All but messages and deduplication keys are staged for that in temporary tables, a bounded number
 * at a time. Memory holds the id mapping of one page of partitions.
 */
final class TenantImport {
  /**
   * The former ids of a loaded tenant take heap. Beyond this many partitions, only those that are
   * not paged out keep theirs.
   */
  private static final int FORMER_IDS_MAX = 100_000;

  /** A binary COPY sends its signature, its flags and an empty extension with the first row. */
  private static final int COPY_HEADER_BYTES = 19;

  /**
   * One COPY at the target ends after this many bytes. PostgreSQL gathers a thousand binary rows of
   * any size in memory and then stores them in one burst, which no pause between rows would
   * throttle.
   */
  private static final int COPY_BYTES = 512 * 1024;

  /** A row begins with the number of its columns, and the length of its first value. */
  private static final int ROW_HEADER_BYTES = 6;

  /**
   * More partitions than the source creates during a move. New partition ids lie this far above the
   * former ones, so that no id means two partitions.
   */
  private static final long PARTITION_GAP = 1_000_000_000;

  /** The writer may still add to the history of this many recent minutes. */
  private static final int OPEN_MINUTES = 5;

  private final MoveCalls writer;
  private final Connection session;
  private final Tx tx;
  private final CopyManager copies;
  private final Part part;
  private final CopyHead head;
  private final long move;
  private final DataInputStream in;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private final LongConsumer throttle;
  private final List<MovedTable> tables;
  private final Map<String, Long> rows = new TreeMap<>();

  /** What is added to the arriving rows' broker times. */
  private final long shiftMicros;

  /** The new id of each partition of the current page, by its former id. */
  private Map<Long, Long> page = Map.of();

  private int pages;

  /**
   * @param session has the tenant in its settings
   * @param in is positioned after the header
   * @param throttle throttles the copy, and receives the bytes stored since its last call
   */
  TenantImport(
      MoveCalls writer,
      Connection session,
      CopyHead head,
      DataInputStream in,
      long move,
      long shiftMicros,
      LongConsumer throttle)
      throws SQLException {
    this.writer = writer;
    this.session = session;
    this.tx = new Tx(session, SQL);
    this.copies = session.unwrap(PGConnection.class).getCopyAPI();
    this.head = head;
    this.part = head.part();
    this.in = in;
    this.move = move;
    this.shiftMicros = shiftMicros;
    this.throttle = throttle;
    this.tables = MovedTable.in(part, session);
  }

  /** Stores the stream in a transaction that the caller commits; returns the rows by table. */
  Map<String, Long> read() throws SQLException, IOException {
    begin();
    receiveNumbered(Stage.QUEUES);
    receiveNumbered(Stage.GROUPS);
    for (; in.readBoolean(); pages++) {
      receivePage();
    }
    for (var table : Stage.OTHERS.of(tables)) {
      receive(table);
    }
    if (in.read() >= 0) {
      throw refusal("the source has more tables than this cell");
    }
    if (part.pauses()) {
      finishArrival();
    } else if (part == Part.HISTORY) {
      addHistory();
    }
    rows.keySet().removeIf(name -> !part.pauses() && MovedTable.NUMBERED.contains(name));
    return rows;
  }

  private void begin() throws SQLException {
    tx.change("moves/name_shifts", new long[] {shiftMicros}, new long[] {0});
    session.setAutoCommit(false);
    tx.change("copy/begin");
    for (var table : tables) {
      rows.put(table.name(), 0L);
      if (!table.stored().isLog()) {
        tx.onTables(table.name(), table.columnList()).change("copy/stage");
      }
    }
    if (part != Part.HISTORY) {
      tx.change("moves/use_indexes");
    }
  }

  private void receiveNumbered(Stage stage) throws SQLException, IOException {
    for (var table : stage.of(tables)) {
      receive(table);
      if (part.pauses()) {
        long count = rows.get(table.name());
        long before =
            stage == Stage.QUEUES
                ? writer.reserveIds(count, 0, 0, 0).queueId()
                : writer.reserveIds(0, 0, count, 0).groupId();
        tx.onTables(table.name()).change("copy/number", before);
        adjust(table.stored());
        insert(table);
      }
    }
  }

  private void receivePage() throws SQLException, IOException {
    var partitions = Stage.PARTITIONS.of(tables).getFirst();
    boolean keepsAllIds = rows.get(partitions.name()) < FORMER_IDS_MAX;
    receive(partitions);
    placePartitions();
    for (var table : Stage.UNDER_PARTITIONS.of(tables)) {
      receive(table);
    }
    if (part.pauses()) {
      tx.change("copy/adjust_partitions");
      tx.change("copy/keep_former_ids", keepsAllIds);
      tx.change("copy/drop_placeholders", List.copyOf(page.values()));
      insert(partitions);
    } else {
      tx.onTables(partitions.name()).change("copy/unstage");
    }
  }

  /** Stores a table's next rows. Those of a numbered table, and a copy of history, stay staged. */
  private void receive(MovedTable table) throws SQLException, IOException {
    if (!in.readUTF().equals(table.toString())) {
      throw refusal("the table %s differs between the cells".formatted(table.name()));
    }
    boolean isLog = table.stored().isLog();
    boolean staysStaged = part == Part.HISTORY || MovedTable.NUMBERED.contains(table.name());
    var sql =
        SQL.named("copy/in")
            .formatted((isLog ? "queen." : "in_") + table.name(), table.columnList());
    var header = new byte[COPY_HEADER_BYTES];
    int length = in.readInt() - header.length;
    in.readFully(header);
    while (length > 0) {
      var copy = copies.copyIn(sql);
      copy.writeToCopy(header, 0, header.length);
      long bytes = 0;
      for (; length > 0 && bytes < COPY_BYTES; length = in.readInt()) {
        pass(table.stored(), isLog, length, copy);
        bytes += length;
      }
      rows.merge(table.name(), copy.endCopy(), Long::sum);
      if (!isLog && !staysStaged) {
        shift(table);
        adjust(table.stored());
        insert(table);
      }
      if (!part.pauses() || pages >= TenantCopy.UNPACED_PAGES) {
        throttle.accept(bytes);
      }
    }
    if (staysStaged) {
      shift(table);
    }
  }

  /** Passes one row on. A row of a log table gets its partition's new id, and its new time. */
  private void pass(TenantTable table, boolean isLog, int length, CopyIn copy)
      throws SQLException, IOException {
    for (int left = length; left > 0; left -= BUFFER_BYTES) {
      int chunk = Math.min(left, BUFFER_BYTES);
      in.readFully(buffer, 0, chunk);
      // The trailer of a COPY is too short to hold a number.
      if (isLog && left == length && length > ROW_HEADER_BYTES) {
        var row = ByteBuffer.wrap(buffer);
        row.putLong(ROW_HEADER_BYTES, page.get(row.getLong(ROW_HEADER_BYTES)));
        int at = valueAt(row, table.columns().indexOf("created_at_micros"));
        row.putLong(at, Math.max(1, row.getLong(at) + shiftMicros));
      }
      copy.writeToCopy(buffer, 0, chunk);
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

  /** Gives the staged partitions their placeholders, and makes them the current page. */
  private void placePartitions() throws SQLException {
    long highest = head.highestPartition();
    long unplaced = tx.number("copy/count_unplaced", move);
    long before = writer.reserveIds(0, unplaced, 0, highest + PARTITION_GAP).partitionId();
    page = tx.byId("copy/place", row -> row.getLong("id"), move, before);
    if (page.values().stream().anyMatch(id -> id <= highest)) {
      throw refusal("the source has created too many partitions during the move");
    }
  }

  private void shift(MovedTable table) throws SQLException {
    if (shiftMicros != 0 && !table.shifted().equals(table.columnList())) {
      tx.onTables(table.name(), table.columnList(), table.shifted()).change("copy/shift");
    }
  }

  private void adjust(TenantTable table) throws SQLException {
    if (table.is("queues")) {
      tx.change("copy/note_shift", shiftMicros);
    }
    if (table.has("group_id")) {
      tx.onTables(table.name()).change("copy/adjust_groups");
    }
    if (table.is("entries") || table.is("entry_spaces")) {
      tx.onTables(table.name()).change("copy/adjust_streams");
    }
    if (table.is("entries")) {
      var timeline = writer.term().timeline();
      tx.change(
          "copy/fit_entries",
          writer.term().nowMicros(),
          timeline.offsetMicros(),
          Move.UNSHIFTED_MICROS_MAX,
          timeline.excesses(),
          timeline.starts());
    }
  }

  private void insert(MovedTable table) throws SQLException {
    var staged = tx.onTables(table.name(), table.columnList(), table.renumbered());
    if (staged.change("copy/insert") > 0) {
      staged.change("copy/unstage");
    }
  }

  private void finishArrival() throws SQLException {
    tx.change("copy/abandon_placeholders", move);
    long versionLead = writer.keepVersionsAbove(head.version());
    long now = writer.term().nowMicros();
    var busy = tx.list("copy/next_busy", Long.class, 0L);
    while (!busy.isEmpty()) {
      tx.change("copy/resume_leases", now - (head.clockMicros() + shiftMicros), busy);
      busy = tx.list("copy/next_busy", Long.class, busy.getLast());
    }
    tx.change("copy/resume_clocks", now, versionLead);
  }

  /**
   * Adds the history to that of the queues which still exist. The writer waits for a row that this
   * transaction has locked, so the minutes that both may write come last.
   */
  private void addHistory() throws SQLException {
    for (var table : tables) {
      tx.onTables(table.name()).change("copy/analyze");
    }
    tx.change("copy/find_queues");
    var queues = tx.list("copy/found_queues", Long.class);
    long open = TimeUnit.MICROSECONDS.toMinutes(writer.term().clock.wallMicros()) - OPEN_MINUTES;
    var history = tables.stream().filter(table -> table.stored().isHistory()).toList();
    for (var table : history) {
      tx.onTables(table.name()).change("copy/index_history");
      for (long queue : queues) {
        addHistory(table, List.of(queue), 0, open);
        throttle.accept(0);
      }
    }
    tx.change("copy/give_way");
    for (var table : history) {
      addHistory(table, queues, open, Integer.MAX_VALUE);
    }
    // Retention may be done with a deleted queue, and its id may be reused.
    if (tx.number("copy/hold_queues") < queues.size()) {
      throw refusal("a queue was deleted while its history arrived");
    }
  }

  private void addHistory(MovedTable table, List<Long> queues, long fromMinute, long toMinute)
      throws SQLException {
    var adding = HistoryTiers.ADDING.get(table.name());
    tx.onTables(table.name(), table.columnList(), table.renumbered(), adding)
        .change("copy/add_history", queues, fromMinute, toMinute);
  }
}
