package dev.queencell.broker.move;

import static dev.queencell.broker.move.TenantTable.SQL;

import dev.queencell.broker.writer.MoveCalls;
import dev.queencell.platform.sql.Tx;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyManager;

/**
 * A tenant's rows as a stream between two brokers. The source reads one snapshot and the target
 * writes one transaction, so the target finds the tenant as the source would after a crash. Timers,
 * retention and leases may go on at the source meanwhile: the target does the same work again.
 *
 * <p>The stream has the source's two clocks, then for each table its description and its binary
 * COPY in pieces behind their lengths. The length 0 ends a table. Payloads stay packed and sealed.
 */
final class TenantCopy {
  private static final int BUFFER_BYTES = 64 * 1024;

  private final MoveCalls writer;
  private final Connection session;
  private final Tx tx;
  private final CopyManager copies;
  private final List<TenantTable> tables;

  /**
   * @param session names its tenant
   */
  TenantCopy(MoveCalls writer, Connection session) throws SQLException {
    this.writer = writer;
    this.session = session;
    this.tx = new Tx(session, SQL);
    this.copies = session.unwrap(PGConnection.class).getCopyAPI();
    this.tables = TenantTable.all(tx);
  }

  void write(OutputStream stream) throws SQLException, IOException {
    var out = new DataOutputStream(new BufferedOutputStream(stream, BUFFER_BYTES));
    session.setAutoCommit(false);
    session.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
    tx.change("copy/hold_slots");
    out.writeLong(tx.number("copy/now"));
    out.writeLong(writer.clockMicros());
    for (var table : tables) {
      out.writeUTF(table.toString());
      var copy =
          copies.copyOut(
              SQL.named("copy/out").formatted(table.name(), table.columnList(), table.condition()));
      for (var row = copy.readFromCopy(); row != null; row = copy.readFromCopy()) {
        out.writeInt(row.length);
        out.write(row);
      }
      out.writeInt(0);
    }
    out.flush();
  }

  /** Stores a stream in a transaction that the caller commits; answers the rows by table. */
  Map<String, Long> read(InputStream stream) throws SQLException, IOException {
    var in = new DataInputStream(new BufferedInputStream(stream, BUFFER_BYTES));
    long snapshotMicros = in.readLong();
    long clockMicros = in.readLong();
    session.setAutoCommit(false);
    var rows = new TreeMap<String, Long>();
    for (var table : tables) {
      rows.put(table.name(), stage(table, in));
    }
    if (in.read() >= 0) {
      throw TenantTable.refusal("the source has more tables than this cell");
    }
    renumber(rows);
    for (var table : tables) {
      tx.onTables(table.name(), table.columnList(), table.renumbered()).change("copy/insert");
    }
    tx.change("copy/resume_clocks", snapshotMicros, clockMicros);
    tx.change("copy/resume_open_messages", snapshotMicros);
    return rows;
  }

  private long stage(TenantTable table, DataInputStream in) throws SQLException, IOException {
    if (!in.readUTF().equals(table.toString())) {
      throw TenantTable.refusal("the table %s differs between the cells".formatted(table.name()));
    }
    tx.onTables(table.name(), table.columnList()).change("copy/stage");
    var copy = copies.copyIn(SQL.named("copy/in").formatted(table.name()));
    var buffer = new byte[BUFFER_BYTES];
    for (int length = in.readInt(); length > 0; length = in.readInt()) {
      for (int left = length; left > 0; left -= BUFFER_BYTES) {
        int piece = Math.min(left, BUFFER_BYTES);
        in.readFully(buffer, 0, piece);
        copy.writeToCopy(buffer, 0, piece);
      }
    }
    long rows = copy.endCopy();
    tx.onTables(table.name()).change("copy/analyze");
    return rows;
  }

  /** The new numbers of partitions lie above the former ones, so that no id means two of them. */
  private void renumber(Map<String, Long> rows) throws SQLException {
    long floor = tx.number("copy/highest_partition");
    var before =
        writer.reserveIds(rows.get("queues"), rows.get("partitions"), rows.get("groups"), floor);
    tx.onTables("queues").change("copy/number", before.queueId());
    tx.onTables("partitions").change("copy/number", before.partitionId());
    tx.onTables("groups").change("copy/number", before.groupId());
    tx.change("copy/adjust");
    tx.onTables("entries").change("copy/adjust_streams");
    tx.onTables("entry_spaces").change("copy/adjust_streams");
  }
}
