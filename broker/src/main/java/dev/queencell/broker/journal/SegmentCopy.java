package dev.queencell.broker.journal;

import dev.queencell.broker.store.Rows.SegmentRow;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;

/**
 * Inserts segments (rows of batched messages) with PostgreSQL's binary COPY, which is the cheapest
 * way for several hundred rows or more. The format is that of the PostgreSQL manual, "COPY, Binary
 * Format".
 */
final class SegmentCopy {
  private static final byte[] SIGNATURE =
      "PGCOPY\n\377\r\n\0".getBytes(StandardCharsets.ISO_8859_1);
  private static final int HEADER_BYTES = SIGNATURE.length + 8;
  private static final int TRAILER_BYTES = 2;

  /** Field count, seven field lengths, and the six fixed fields. */
  private static final int ROW_BYTES = 2 + 7 * 4 + 8 + 8 + 4 + 2 + 2 + 8;

  /** Rows are sent in chunks of this size, so that neither side holds a large commit twice. */
  private static final int PIECE_BYTES = 64 * 1024;

  private SegmentCopy() {}

  static void write(Connection connection, String sql, List<SegmentRow> rows) throws SQLException {
    var copy = connection.unwrap(PGConnection.class).getCopyAPI().copyIn(sql);
    try {
      var piece = ByteBuffer.allocate(pieceBytes(rows));
      piece.put(SIGNATURE).putInt(0).putInt(0);
      for (var row : rows) {
        makeRoom(copy, piece, ROW_BYTES);
        piece.putShort((short) 7);
        piece.putInt(8).putLong(row.partitionId());
        piece.putInt(8).putLong(row.base());
        piece.putInt(4).putInt(row.count());
        piece.putInt(2).putShort(row.codec());
        piece.putInt(2).putShort(row.slot());
        piece.putInt(8).putLong(row.createdAtMicros());
        piece.putInt(row.frames().length);
        put(copy, piece, row.frames());
      }
      makeRoom(copy, piece, TRAILER_BYTES);
      send(copy, piece.putShort((short) -1));
      copy.endCopy();
    } finally {
      if (copy.isActive()) {
        copy.cancelCopy();
      }
    }
  }

  private static int pieceBytes(List<SegmentRow> rows) {
    long size = (long) HEADER_BYTES + TRAILER_BYTES;
    for (var row : rows) {
      size += ROW_BYTES + row.frames().length;
    }
    return (int) Math.min(size, PIECE_BYTES);
  }

  private static void put(CopyIn copy, ByteBuffer piece, byte[] bytes) throws SQLException {
    int at = 0;
    while (at < bytes.length) {
      makeRoom(copy, piece, 1);
      int length = Math.min(piece.remaining(), bytes.length - at);
      piece.put(bytes, at, length);
      at += length;
    }
  }

  private static void makeRoom(CopyIn copy, ByteBuffer piece, int bytes) throws SQLException {
    if (piece.remaining() < bytes) {
      send(copy, piece);
    }
  }

  private static void send(CopyIn copy, ByteBuffer piece) throws SQLException {
    copy.writeToCopy(piece.array(), piece.arrayOffset(), piece.position());
    piece.clear();
  }
}
