package dev.queencell.broker.writer.commit;

import dev.queencell.broker.store.Rows.HashRow;
import dev.queencell.broker.store.Rows.SegmentRow;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentCodec;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.pop.DiscoveryPops;
import dev.queencell.broker.writer.push.AppendWatch;
import dev.queencell.broker.writer.push.Overload;
import dev.queencell.broker.writer.push.SegmentPacker;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.TailCache;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import dev.queencell.broker.writer.retention.TableSlots;
import java.util.Arrays;

/**
 * Turns the messages that a commit has appended to each partition into one compressed row (a
 * segment), and notifies the cache, retention, consumer groups and waiting readers of them.
 */
public record SegmentSealer(
    OpenCommit commit,
    SegmentPacker packer,
    TableSlots slots,
    TailCache cache,
    RetentionSchedule retention,
    Overload overload,
    Cursors cursors,
    DiscoveryPops discovery,
    AppendWatch appendWatch) {

  public void seal() {
    for (var partition : commit.created) {
      if (partition.open() == null) {
        // A pop has created it, or its messages were refused, so no segment will schedule its
        // cleanup.
        retention.leave(partition);
      }
    }
    commit.created.clear();
    var opened = commit.opened;
    if (opened.isEmpty()) {
      return;
    }
    var segments = new Segment[opened.size()];
    Arrays.setAll(segments, i -> opened.get(i).open().seal(commit.nowMicros()));
    var packed = packer.pack(segments);
    for (int i = 0; i < segments.length; i++) {
      addSealed(opened.get(i), segments[i], packed[i]);
    }
    opened.clear();
  }

  private void addSealed(Partition partition, Segment segment, SegmentCodec.Packed packed) {
    var open = partition.closeSegment();
    long createdAt = segment.createdAtMicros();
    var rows = commit.rows();
    var row =
        new SegmentRow(
            partition.id,
            segment.base(),
            segment.count(),
            packed.codec(),
            slots.slot(partition.queue.segmentRing()),
            createdAt,
            packed.bytes());
    rows.segment(row);
    commit.countRow(partition.queue.key.tenant(), packed.bytes().length);
    var keys = open.keyBytes();
    if (keys != null) {
      short slot = slots.slot(partition.queue.hashRing());
      rows.hashes.add(new HashRow(partition.id, segment.base(), slot, createdAt, keys));
      commit.countRow(partition.queue.key.tenant(), keys.length);
    }
    cache.add(partition, segment);
    partition.sealed(createdAt, packed.bytes().length);
    commit.checkpointDue(partition);
    retention.watch(partition);
    overload.appended(partition.queue, segment);
    cursors.appended(partition, segment.base() == 0);
    discovery.mark(partition.queue);
    appendWatch.appended(partition);
  }
}
