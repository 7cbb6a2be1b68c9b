package dev.queencell.broker.writer;

import dev.queencell.broker.store.Rows.HashRow;
import dev.queencell.broker.store.Rows.SegmentRow;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentCodec;
import dev.queencell.broker.writer.intake.SegmentPacker;
import dev.queencell.broker.writer.state.Partition;
import java.util.Arrays;

/**
 * Turns the messages that a commit has appended to each partition into one compressed row (a
 * segment), and notifies the cache, retention, consumer groups and waiting readers of them.
 */
final class SegmentSealer implements AutoCloseable {
  private final WriterParts parts;

  private final SegmentPacker packer =
      new SegmentPacker(Runtime.getRuntime().availableProcessors());

  SegmentSealer(WriterParts parts) {
    this.parts = parts;
  }

  void seal() {
    for (var partition : parts.commit.created) {
      if (partition.open() == null) {
        // A pop has created it, or its messages were refused, so no segment will schedule its
        // cleanup.
        parts.retention.leave(partition);
      }
    }
    parts.commit.created.clear();
    var opened = parts.commit.opened;
    if (opened.isEmpty()) {
      return;
    }
    var segments = new Segment[opened.size()];
    Arrays.setAll(segments, i -> opened.get(i).open().seal(parts.commit.nowMicros()));
    var packed = packer.pack(segments);
    for (int i = 0; i < segments.length; i++) {
      addSealed(opened.get(i), segments[i], packed[i]);
    }
    opened.clear();
  }

  private void addSealed(Partition partition, Segment segment, SegmentCodec.Packed packed) {
    var open = partition.closeSegment();
    long createdAt = segment.createdAtMicros();
    var rows = parts.commit.rows();
    var row =
        new SegmentRow(
            partition.id,
            segment.base(),
            segment.count(),
            packed.codec(),
            parts.slots.slot(partition.queue.segmentRing()),
            createdAt,
            packed.bytes());
    rows.segment(row);
    parts.commit.countRow(partition.queue.key.tenant(), packed.bytes().length);
    var keys = open.keyBytes();
    if (keys != null) {
      short slot = parts.slots.slot(partition.queue.hashRing());
      rows.hashes.add(new HashRow(partition.id, segment.base(), slot, createdAt, keys));
      parts.commit.countRow(partition.queue.key.tenant(), keys.length);
    }
    parts.cache.add(partition, segment);
    partition.sealed(createdAt, packed.bytes().length);
    parts.commit.checkpointDue(partition);
    parts.retention.watch(partition);
    parts.overload.appended(partition.queue, segment);
    parts.cursors.appended(partition, segment.base() == 0);
    parts.discovery.mark(partition.queue);
    parts.appendWatch.appended(partition);
  }

  @Override
  public void close() {
    packer.close();
  }
}
