package dev.queencell.broker.writer.queue;

import dev.queencell.broker.writer.tenant.MemoryAccounting;

/** Computes a queue's {@link QueueCharge} from scratch, to check the running one against it. */
public final class RecountedCharge {
  private RecountedCharge() {}

  public static long of(Queue queue) {
    var fresh = new QueueCharge(queue, new MemoryAccounting(0, _ -> false));
    fresh.chargeSettings();
    queue.partitions.values().forEach(partition -> fresh.count(partition, 1));
    queue.groups.values().forEach(group -> fresh.count(group, 1));
    for (var partition : queue.partitions.values()) {
      for (var cursor : partition.cursors()) {
        fresh.addHeldBytes(cursor.heldBytes());
      }
    }
    return fresh.bytes();
  }
}
