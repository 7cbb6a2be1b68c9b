package dev.queencell.broker.writer.pop;

import dev.queencell.broker.engine.NameShape;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.store.Disk;
import dev.queencell.broker.writer.delivery.Subscriptions;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.QueueCharge;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.StorageQuota;

/**
 * Records which partitions a consumer group reads that has no subscription: each pop of one
 * partition leaves a cursor there, and creates the partition if need be. Only that cursor makes
 * retention wait for the group, and gives it a lag.
 *
 * <p>Where a limit leaves no room for a new partition, the pop records nothing, and goes on.
 */
public record PopsByName(
    OpenCommit commit,
    QueueDirectory directory,
    GrowthLimits growth,
    StorageQuota quota,
    Disk disk,
    Subscriptions subscriptions) {
  /** Pops add no rows that count as storage beyond this share of a quota; pushes need the rest. */
  private static final double QUOTA_SHARE_MAX = 0.75;

  void record(Group group, PopRequest request) {
    if (group.subscribes()) {
      return;
    }
    var partition = group.queue.partitions.get(request.partition());
    if (partition == null && mayCreate(group, request.partition())) {
      partition = directory.partition(group.queue, request.partition());
    }
    if (partition != null) {
      partition.usedAt(commit.nowMicros());
      subscriptions.seedByName(group, partition, request);
    }
  }

  private boolean mayCreate(Group group, String name) {
    var queue = group.queue;
    var tenant = queue.key.tenant();
    long heapBytes = QueueCharge.ofPartition(queue, name) + queue.charge.ofCursors(group.name, 1);
    return !queue.awaited()
        && queue.options().sqs() == null
        && NameShape.problemOf(name) == null
        && !disk.refuses(tenant)
        && growth.hasCapacity(tenant, heapBytes)
        && growth.isBelowPartitionCap(queue)
        && (growth.includesAnotherPartition(queue) || !quota.isAbove(tenant, QUOTA_SHARE_MAX));
  }
}
