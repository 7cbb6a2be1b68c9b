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
 *
 * @param session has the tenant in its settings
 * @param throttle throttles the copy
 */
record TenantCopy(MoveCalls writer, Connection session, Part part, Runnable throttle) {
  static final int BUFFER_BYTES = 64 * 1024;

  /** The version of the stream and of what its rows mean; a move needs the same in both cells. */
  static final int FORMAT = 6;

  /**
   * The tenant waits for the part that pauses it, so that part is throttled only beyond these
   * pages.
   */
  static final int UNPACED_PAGES = 10;

  void write(Mark after, OutputStream stream) throws SQLException, IOException {
    var tables = MovedTable.in(part, session);
    var tx = new Tx(session, SQL);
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
    int pages = 0;
    send(Stage.QUEUES.of(tables), pages, out);
    send(Stage.GROUPS.of(tables), pages, out);
    if (part != Part.HISTORY) {
      for (var page = new PartitionPages(session); page.next(); pages++) {
        out.writeBoolean(true);
        send(Stage.PARTITIONS.of(tables), pages, out);
        send(Stage.UNDER_PARTITIONS.of(tables), pages, out);
      }
    }
    out.writeBoolean(false);
    send(Stage.OTHERS.of(tables), pages, out);
    out.flush();
  }

  private void send(List<MovedTable> tables, int pages, DataOutputStream out)
      throws SQLException, IOException {
    var copies = session.unwrap(PGConnection.class).getCopyAPI();
    for (var table : tables) {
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
