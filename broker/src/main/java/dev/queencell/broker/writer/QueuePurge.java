package dev.queencell.broker.writer;

import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * Empties a queue. The first offset of each partition moves to its end, and every cursor with it,
 * so live leases end. Retention deletes the rows later. Thread-safe.
 */
public record QueuePurge(WriterCalls calls) {
  /** A purge of more partitions is several commits, so that others are served between. */
  private static final int PARTITIONS_PER_COMMIT = 1_000;

  /**
   * Deletes the kept messages.
   *
   * @param partition null for all
   * @return their number; empty when the queue or the partition is missing
   */
  public OptionalLong purge(UUID tenant, String queue, String partition) {
    var names = calls.onQueue(tenant, queue, found -> names(found, partition)).orElse(null);
    if (names == null) {
      return OptionalLong.empty();
    }
    long deleted = 0;
    for (int from = 0; from < names.size(); from += PARTITIONS_PER_COMMIT) {
      var some = names.subList(from, Math.min(names.size(), from + PARTITIONS_PER_COMMIT));
      deleted +=
          calls.onWriter(
              tenant, writer -> empty(writer, writer.directory.find(tenant, queue), some));
    }
    return OptionalLong.of(deleted);
  }

  private static List<String> names(Queue queue, String partition) {
    if (partition != null && !queue.partitions.containsKey(partition)) {
      return null;
    }
    return partition == null ? List.copyOf(queue.partitions.keySet()) : List.of(partition);
  }

  private static long empty(Writer writer, Queue queue, List<String> names) throws SQLException {
    // A first offset never lies inside a segment: what was pushed before is committed first.
    writer.flush(writer.clock.nanoTime());
    long deleted = 0;
    for (var name : names) {
      var partition = queue == null ? null : queue.partitions.get(name);
      if (partition != null && partition.firstOffset < partition.nextOffset) {
        deleted += partition.nextOffset - partition.firstOffset;
        writer.retention.purge(partition);
        for (var cursor : partition.cursors()) {
          writer.delivery.move(cursor, partition.nextOffset - 1, Long.MAX_VALUE);
        }
      }
    }
    return deleted;
  }
}
