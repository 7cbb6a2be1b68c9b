package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.writer.queue.GroupCursor;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/** Sums up a cursor's deferred rows, perhaps millions, outside the writer while a tenant loads. */
public final class DeferredSummary {
  final Roaring64NavigableMap offsets = new Roaring64NavigableMap(false, false);
  long bytes;
  long oldestMicros = Long.MAX_VALUE;
  OpenRow first;

  public void add(OpenRow row) {
    offsets.addLong(row.offset());
    bytes += row.copyBytes() + DeferredMessages.ROW_OVERHEAD_BYTES;
    oldestMicros = Math.min(oldestMicros, row.createdAtMicros());
    first = DeferredMessages.earlier(first, row);
  }

  /** Gives the rows to their cursor; ignores null, and one that leases spans. */
  public void restoreTo(GroupCursor cursor) {
    if (cursor instanceof MessageCursor messages) {
      messages.deferred().restore(this);
    }
  }
}
