package dev.queencell.broker.writer.paging;

import dev.queencell.broker.storage.PagedRows.Order;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.storage.journal.Storage;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Reads all partitions of a queue at one instant, also while the pager's reads are held. */
public final class PartitionsInStorage {
  private PartitionsInStorage() {}

  /** Call this between two passes of the writer. */
  public static List<Partition> of(Queue queue, Storage.Reader stored, Cursors cursors)
      throws SQLException {

    var read = new PartitionRead(queue, true);

    read.rows.addAll(
        stored.paged().page(queue.id, Order.LAST_WRITE, Position.START, Integer.MAX_VALUE));
    read.readDetails(stored);

    var all = new ArrayList<>(queue.partitions.values());
    read.rows.forEach(row -> all.add(read.build(row, cursors)));
    return all;
  }

  /** When the next delayed backlog falls due. */
  public static long dueMicros(Queue queue) {
    return PagedQueue.of(queue).dueMicros();
  }

  /** Whether the queue has room for partitions that no request names. */
  public static boolean admitsPage(Queue queue) {
    return IdlePartitions.of(queue).hasMemoryForPage();
  }

  /** The size of the stored summary of the queue's paged-out partitions. */
  public static int summaryBytes(Queue queue) {
    return PagingState.toRow(PagedQueue.of(queue)).state().length;
  }
}
