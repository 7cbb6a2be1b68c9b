package dev.queencell.broker.writer.commit;

import dev.queencell.broker.storage.Rows.HashRow;
import dev.queencell.broker.storage.Rows.SegmentRow;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentCodec;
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
 * Turns the messages that a commit has appended to each partition into one compressed segment, and
 * notifies the cache, retention, consumer groups and waiting readers of them.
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

  public void sealNewMessages() {
    for (var partition : commit.created) {
      if (!partition.hasOpenSegment()) {
        // It has no messages: a pop has created it, or they were refused.
        retention.rescheduleIfInMemory(partition); // schedules its cleanup, as a segment would have
      }
    }
    commit.created.clear();
    var opened = commit.appendedTo;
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
    var newMessages = partition.closeSegment();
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
    commit.countDiskUse(partition.queue.tenant(), packed.bytes().length);
    var keys = newMessages.keyBytes();
    if (keys != null) {
      short slot = slots.slot(partition.queue.hashRing());
      rows.hashes.add(new HashRow(partition.id, segment.base(), slot, createdAt, keys));
      commit.countDiskUse(partition.queue.tenant(), keys.length);
    }
    cache.add(partition, segment);
    partition.countSealed(createdAt, packed.bytes().length);
    commit.markForCheckpoint(partition);
    retention.schedule(partition);
    overload.measureAppend(partition.queue, segment);
    cursors.readyForReaders(partition, /* isFirst= */ segment.base() == 0);
    discovery.wakePopsFor(partition.queue);
    appendWatch.wakeFetchesOf(partition);
  }
}
