package dev.queencell.broker.fetch;

import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.fetch.FetchRequest.Entry;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentReader.Source;
import dev.queencell.broker.writer.AppendWatch;
import dev.queencell.broker.writer.Partition;
import dev.queencell.broker.writer.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * A partition as the writer saw it for one entry of a fetch. The view reaches the request's thread
 * after the commit, so everything below {@code end} is durable.
 *
 * @param source null when there is no such partition
 * @param partitionId null when there is no such partition
 * @param recreated the entry names another partition of the same name
 * @param cached the segments from the entry's offset on, as far as the tail cache has them
 */
record LogView(
    Entry entry,
    Source source,
    UUID partitionId,
    boolean recreated,
    long start,
    long end,
    List<Segment> cached) {
  static final String UNKNOWN = "UNKNOWN_TOPIC_OR_PARTITION";
  private static final String RECREATED = "PARTITION_RECREATED";
  private static final String OUT_OF_RANGE = "OFFSET_OUT_OF_RANGE";

  /**
   * Looks at all entries, on the writer's thread.
   *
   * @param woken watches the partitions when no entry has anything to say; null for no watch
   */
  static List<LogView> of(
      Writer writer, UUID tenant, FetchRequest request, CompletableFuture<Void> woken) {
    var views = new ArrayList<LogView>();

    long bytesLeft = request.bytesMax();
    for (var entry : request.entries()) {
      var queue = writer.directory.find(tenant, entry.queue());
      var partition = queue == null ? null : queue.partitions.get(entry.partition());
      if (partition == null) {
        views.add(new LogView(entry, null, null, false, 0, 0, List.of()));
        continue;
      }
      var cached = new ArrayList<Segment>();
      long floor = Math.max(0, bytesLeft - entry.bytesMax());
      for (var segment = partition.cachedAt(entry.offset());
          segment != null && bytesLeft > floor;
          segment = partition.cachedAt(segment.end())) {
        cached.add(segment);
        bytesLeft -= segment.frames().length;
      }

      boolean recreated =
          entry.partitionId() != null && !isNamed(writer, tenant, entry.partitionId(), partition);
      views.add(
          new LogView(
              entry,
              partition.source(),
              partition.uuid(),
              recreated,
              partition.firstOffset,
              partition.sealedEnd(),
              cached));
    }
    if (woken != null && views.stream().allMatch(LogView::isAtEnd)) {
      var names =
          request.entries().stream()
              .map(entry -> new AppendWatch.Name(tenant, entry.queue(), entry.partition()));
      writer.appends.watch(names.toList(), woken);
    }
    return views;
  }

  /** Whether an id is that of a partition, also from before its cluster has moved. */
  private static boolean isNamed(Writer writer, UUID tenant, String id, Partition partition) {
    var named = PartitionId.parse(id);
    return named != null && writer.moving.present(tenant, named).toUuid().equals(partition.uuid());
  }

  /** Whether the entry waits for the next message, which may be the first of a partition. */
  boolean isAtEnd() {
    return entry.offset() == end && (source == null ? entry.partitionId() == null : !recreated);
  }

  /** The entry's error, or null. */
  String error() {
    if (source == null) {
      return UNKNOWN;
    }
    if (recreated) {
      return RECREATED;
    }
    return entry.offset() < start || entry.offset() > end ? OUT_OF_RANGE : null;
  }
}
