package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Rows.SegmentRow;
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
  private static final int CHUNK_BYTES = 64 * 1024;

  private SegmentCopy() {}

  static void write(Connection connection, String sql, List<SegmentRow> rows) throws SQLException {
    var copy = connection.unwrap(PGConnection.class).getCopyAPI().copyIn(sql);
    try {
      var chunk = ByteBuffer.allocate(chunkBytes(rows));
      chunk.put(SIGNATURE).putInt(0).putInt(0);
      for (var row : rows) {
        ensureCapacity(copy, chunk, ROW_BYTES);
        chunk.putShort((short) 7);
        chunk.putInt(8).putLong(row.partitionId());
        chunk.putInt(8).putLong(row.base());
        chunk.putInt(4).putInt(row.count());
        chunk.putInt(2).putShort(row.codec());
        chunk.putInt(2).putShort(row.slot());
        chunk.putInt(8).putLong(row.createdAtMicros());
        chunk.putInt(row.frames().length);
        put(copy, chunk, row.frames());
      }
      ensureCapacity(copy, chunk, TRAILER_BYTES);
      send(copy, chunk.putShort((short) -1));
      copy.endCopy();
    } finally {
      if (copy.isActive()) {
        copy.cancelCopy();
      }
    }
  }

  private static int chunkBytes(List<SegmentRow> rows) {
    long size = (long) HEADER_BYTES + TRAILER_BYTES;
    for (var row : rows) {
      size += ROW_BYTES + row.frames().length;
    }
    return (int) Math.min(size, CHUNK_BYTES);
  }

  private static void put(CopyIn copy, ByteBuffer chunk, byte[] bytes) throws SQLException {
    int at = 0;
    while (at < bytes.length) {
      ensureCapacity(copy, chunk, 1);
      int length = Math.min(chunk.remaining(), bytes.length - at);
      chunk.put(bytes, at, length);
      at += length;
    }
  }

  private static void ensureCapacity(CopyIn copy, ByteBuffer chunk, int bytes) throws SQLException {
    if (chunk.remaining() < bytes) {
      send(copy, chunk);
    }
  }

  private static void send(CopyIn copy, ByteBuffer chunk) throws SQLException {
    copy.writeToCopy(chunk.array(), chunk.arrayOffset(), chunk.position());
    chunk.clear();
  }
}
