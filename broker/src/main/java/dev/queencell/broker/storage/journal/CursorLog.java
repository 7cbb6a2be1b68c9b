package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Rows.CursorRow;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

/**
 * Encodes and decodes a row of the table {@code cursor_log}, which stores one commit's updates of
 * many cursors (consumer groups' positions in partitions) as a single append. Each cursor is the
 * components of its {@link CursorRow}, in order and big-endian. Its revision, an update counter, is
 * that of the cursor's row in {@code cursors}, so any later write of that row supersedes the logged
 * cursor. A lease is stored as its remaining milliseconds at the log row's timestamp.
 */
final class CursorLog {
  private static final int CURSOR_BYTES = 8 * Long.BYTES + 3 * Integer.BYTES;

  private CursorLog() {}

  static byte[] encode(List<CursorRow> rows, long stamp) {
    var out = ByteBuffer.allocate(rows.size() * CURSOR_BYTES);
    for (var row : rows) {
      out.putLong(row.partitionId()).putLong(row.groupId()).putInt(row.revision());
      out.putLong(row.committed()).putLong(row.leaseHigh()).putLong(row.leaseLow());
      out.putLong(row.leaseEnd()).putLong(leftMs(row.leaseUntilMicros(), stamp));
      out.putInt(row.attempts()).putLong(row.attemptBase()).putInt(row.retries());
    }
    return out.array();
  }

  /** Decodes each cursor with its next revision, ready to be written to its row. */
  static void decode(byte[] bytes, long stamp, Consumer<CursorRow> each) {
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
              untilMicros(in.getLong(), stamp),
              in.getInt(),
              in.getLong(),
              in.getInt()));
    }
  }

  private static long leftMs(long untilMicros, long stamp) {
    return Math.max(0, Math.ceilDiv(untilMicros - stamp, 1_000));
  }

  private static long untilMicros(long leftMs, long stamp) {
    return leftMs == 0 ? 0 : stamp + leftMs * 1_000;
  }
}
