package dev.queencell.broker.features.move;

import static dev.queencell.broker.features.move.MovedTable.SQL;
import static dev.queencell.broker.features.move.MovedTable.refusal;

import dev.queencell.broker.features.move.CopyHead.Mark;
import dev.queencell.broker.features.move.CopyHead.Part;
import dev.queencell.broker.features.move.MovedTable.Stage;
import dev.queencell.broker.writer.calls.MoveCalls;
import dev.queencell.platform.sql.Tx;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyManager;

/**
 * Streams a {@linkplain Part part} of a tenant's rows to the broker of another cell (installation),
 * to which the tenant is moving; {@link TenantImport} stores the stream. The source reads one
 * snapshot and the target writes one transaction, so the target sees the tenant as the source would
 * after a crash. Timers, retention and leases may continue at the source meanwhile: the target
 * redoes that work.
 *
 * <p>Segments (stored batches of messages) and their deduplication keys never change, so each
 * stream has only those that are newer than the previous stream. They go straight into their
 * tables, under their partitions' new ids. Until the tenant arrives, each such partition has a
 * <em>placeholder</em>: a row that is named by its former id, and whose queue is the move's id,
 * negated. No such queue exists, so the broker ignores the row. But its id is never reused, and
 * retention removes a move's leftovers like the partitions of any deleted queue.
 *
 * <p>The stream has a {@link CopyHead}, then for each table its description and its binary COPY,
 * each row prefixed with its length. The length 0 ends a table. Tables are ordered by {@link
 * Stage}. Partitions and the tables under them are repeated for each of the {@link PartitionPages},
 * so no statement or list has to hold a whole queue. Payloads stay compressed and encrypted.
 */
final class TenantCopy {
  static final int BUFFER_BYTES = 64 * 1024;

  /** The version of the stream and of what its rows mean; a move needs the same in both cells. */
  static final int FORMAT = 6;

  /**
   * The tenant waits for the part that pauses it, so that part is throttled only beyond these
   * pages.
   */
  static final int UNPACED_PAGES = 10;

  private final MoveCalls writer;
  private final Connection session;
  private final Tx tx;
  private final CopyManager copies;
  private final Part part;
  private final Runnable throttle;
  private final List<MovedTable> tables;
  private int pages;

  /**
   * @param session has the tenant in its settings
   * @param throttle throttles the copy
   */
  TenantCopy(MoveCalls writer, Connection session, Part part, Runnable throttle)
      throws SQLException {
    this.writer = writer;
    this.session = session;
    this.tx = new Tx(session, SQL);
    this.copies = session.unwrap(PGConnection.class).getCopyAPI();
    this.part = part;
    this.throttle = throttle;
    this.tables = MovedTable.all(session).stream().filter(table -> table.isIn(part)).toList();
  }

  void write(Mark after, OutputStream stream) throws SQLException, IOException {
    var out = new DataOutputStream(new BufferedOutputStream(stream, BUFFER_BYTES));
    // Every older segment is durable once the writer has responded, and so is in the snapshot.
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
    send(Stage.QUEUES, out);
    send(Stage.GROUPS, out);
    if (part != Part.HISTORY) {
      for (var page = new PartitionPages(session); page.next(); pages++) {
        out.writeBoolean(true);
        send(Stage.PARTITIONS, out);
        send(Stage.UNDER_PARTITIONS, out);
      }
    }
    out.writeBoolean(false);
    send(Stage.OTHERS, out);
    out.flush();
  }

  private void send(Stage stage, DataOutputStream out) throws SQLException, IOException {
    for (var table : stage.of(tables)) {
      out.writeUTF(table.toString());
      var copy = copies.copyOut(table.copyOut());
      for (var row = copy.readFromCopy(); row != null; row = copy.readFromCopy()) {
        out.writeInt(row.length);
        out.write(row);
        if (!part.pauses() || pages >= UNPACED_PAGES) {
          throttle.run();
        }
      }
      out.writeInt(0);
    }
  }
}
