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
        // It has no messages: a pop has created it, or they were refused.
        retention.leave(partition); // schedules its cleanup, as a segment would have
      }
    }
    commit.created.clear();
    var opened = commit.opened; // the partitions with new messages
    if (opened.isEmpty()) {
      return;
    }
    var segments = new Segment[opened.size()];
    Arrays.setAll(segments, i -> opened.get(i).open().seal(commit.nowMicros()));
    var packed = packer.pack(segments); // compresses them
    for (int i = 0; i < segments.length; i++) {
      addSealed(opened.get(i), segments[i], packed[i]);
    }
    opened.clear();
  }

  private void addSealed(Partition partition, Segment segment, SegmentCodec.Packed packed) {
    var open = partition.closeSegment(); // the new messages, which it now lets go of
    long createdAt = segment.createdAtMicros();
    var rows = commit.rows();
    var row =
        new SegmentRow(
            partition.id,
            segment.base(), // the offset of its first message
            segment.count(),
            packed.codec(),
            slots.slot(partition.queue.segmentRing()), // the child table for rows of its lifetime
            createdAt,
            packed.bytes());
    rows.segment(row);
    commit.countRow(partition.queue.key.tenant(), packed.bytes().length); // its use of the disk
    var keys = open.keyBytes(); // for deduplication; null if none are kept
    if (keys != null) {
      short slot = slots.slot(partition.queue.hashRing());
      rows.hashes.add(new HashRow(partition.id, segment.base(), slot, createdAt, keys));
      commit.countRow(partition.queue.key.tenant(), keys.length);
    }
    cache.add(partition, segment);
    partition.sealed(createdAt, packed.bytes().length); // updates its totals in memory
    commit.checkpointDue(partition); // Its row lags until then.
    retention.watch(partition); // schedules the expiry
    overload.appended(partition.queue, segment); // measures the producers, to slow them if needed
    cursors.appended(partition, /* isFirst= */ segment.base() == 0); // readies it for pops
    discovery.mark(partition.queue); // for pops that wait on many queues
    appendWatch.appended(partition); // wakes long-polling fetches
  }
}
