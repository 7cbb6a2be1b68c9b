package dev.queencell.broker.journal;

import dev.queencell.broker.store.Rows.CursorRow;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

/**
 * The bytes of a row of {@code cursor_log}: for each cursor the components of its {@link
 * CursorRow}, in their order and big-endian. The revision is that of the cursor's row in {@code
 * cursors}, so any later write of that row outdates the logged cursor.
 */
final class CursorLog {
  private static final int CURSOR_BYTES = 8 * Long.BYTES + 3 * Integer.BYTES;

  private CursorLog() {}

  static byte[] encode(List<CursorRow> rows) {
    var out = ByteBuffer.allocate(rows.size() * CURSOR_BYTES);
    for (var row : rows) {
      out.putLong(row.partitionId()).putLong(row.groupId()).putInt(row.revision());
      out.putLong(row.committed()).putLong(row.leaseHigh()).putLong(row.leaseLow());
      out.putLong(row.leaseEnd()).putLong(row.leaseMs());
      out.putInt(row.attempts()).putLong(row.attemptBase()).putInt(row.retries());
    }
    return out.array();
  }

  /** Gives each cursor as the next write of its row, with what is left of its lease. */
  static void decode(byte[] bytes, long ageMs, Consumer<CursorRow> each) {
    var in = ByteBuffer.wrap(bytes);
    while (in.hasRemaining()) {
      each.accept(
          new CursorRow(
              in.getLong(),
              in.getLong(),
              CursorRow.revisionAfter(in.getInt()),
              in.getLong(),
              in.getLong(),
              in.getLong(),
              in.getLong(),
              leftMs(in.getLong(), ageMs),
              in.getInt(),
              in.getLong(),
              in.getInt()));
    }
  }

  private static long leftMs(long leaseMs, long ageMs) {
    return leaseMs == 0 ? 0 : Math.max(0, leaseMs - ageMs);
  }
}
