package dev.queencell.broker.writer.queue;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.writer.tenant.MemoryAccounting;
import dev.queencell.broker.writer.tenant.Tenants;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Checks whether a tenant's memory and plan allow a new queue, partition or group. Commands call
 * this before the {@link QueueDirectory} creates one. The limits that a request brings along are
 * checked by {@code CapCheck}.
 *
 * <p>A plan caps the partitions that have work in a queue. The predefined plans set that cap to
 * {@code BEYOND_STORAGE}, a billion, so that the storage quota stops a tenant first. Such a cap is
 * <em>nominal</em>. It is safe only because partitions can leave memory; see {@code partitionsMax}.
 */
public record GrowthLimits(QueueDirectory directory, Tenants tenants, MemoryAccounting accounting) {
  /** The heap that a new queue takes; 0 if it exists, or pops wait for it and have paid for it. */
  public long bytesToMake(UUID tenant, String queueName) {
    return directory.findPopped(tenant, queueName) == null ? QueueCharge.ofQueue(queueName) : 0;
  }

  /** The heap that the missing queues and partitions of some items take. */
  public long bytesToAppend(UUID tenant, List<PushItem> items) {
    Map<String, Set<String>> missing = new HashMap<>(0);
    Queue queue = null;
    long bytes = 0;
    for (var item : items) {
      if (queue == null || !queue.key.name().equals(item.queue())) {
        queue = directory.findPopped(tenant, item.queue());
      }
      if (queue == null || !queue.partitions.containsKey(item.partition())) {
        var names = missing.computeIfAbsent(item.queue(), _ -> new HashSet<>());
        bytes += queue == null && names.isEmpty() ? QueueCharge.ofQueue(item.queue()) : 0;
        bytes += names.add(item.partition()) ? QueueCharge.ofPartition(queue, item.partition()) : 0;
      }
    }
    return bytes;
  }

  /** Whether an item's partition exists, or fits into the tenant's memory with its queue. */
  public boolean hasMemoryFor(UUID tenant, PushItem item) {
    return accounting.admits(tenant, bytesToAppend(tenant, List.of(item)));
  }

  /** The same for an item that was accepted earlier and spooled, and so may overdraw the memory. */
  public boolean hasMemoryForSpooled(UUID tenant, PushItem item) {
    long bytes = bytesToAppend(tenant, List.of(item));
    // The cursors that the tenant's groups may yet create must fit too, as in accounting.admits.
    return bytes == 0 || accounting.admitsOverdraft(bytes + accounting.potentialBytes(tenant));
  }

  public boolean hasMemory(UUID tenant, long bytes) {
    return accounting.admits(tenant, bytes);
  }

  /** Throws without {@link #hasMemory}; the writer then frees memory and retries, or refuses. */
  public void requireMemory(UUID tenant, long bytes) {
    accounting.require(tenant, bytes);
  }

  /** Whether over half of the memory for all queues is taken, with the tenant's future cursors. */
  public boolean isShortOfMemory(UUID tenant) {
    return accounting.isShort(tenant);
  }

  /** Whether a group exists, or the tenant may have one more; that of queue mode never counts. */
  public boolean admitsGroup(UUID tenant, Queue queue, String name, int groupsMax) {
    return name.equals(PopRequest.QUEUE_MODE)
        || (queue != null && queue.groups.containsKey(name))
        || tenants.sums(tenant).groups() < groupsMax;
  }

  public boolean admitsGroup(Queue queue, PopRequest pop) {
    return admitsGroup(pop.tenant(), queue, pop.group(), pop.allowed().groupsMax());
  }

  /** Whether this partition exists, or its tenant's FIFO queues may have one more. */
  public boolean admitsMessageGroup(Queue queue, String partition, long groupsMax) {
    if (!queue.isFifo()
        || directory.allPartitionCount() < groupsMax // All tenants have fewer: spares the sum.
        || queue.partitions.containsKey(partition)) {
      return true;
    }
    long groups = 0;
    for (var own : directory.queuesOf(queue.tenant())) {
      groups += own.isFifo() ? own.activity.withWork() : 0;
    }
    return groups < groupsMax;
  }

  /**
   * Whether the broker may move a message into a partition, as from or to a dead-letter queue. It
   * was accepted earlier, and no request brings limits, so a multiple of the stored cap applies.
   */
  public boolean planAdmitsCopy(Queue queue, String partition) {
    var plan = tenants.limits(queue.tenant());
    // The FIFO cap is doubled, so that each message group can also be in a dead-letter queue.
    return queue.isFifo()
        ? admitsMessageGroup(queue, partition, 2L * plan.count(PlanLimit.MAX_MESSAGE_GROUPS))
        : queue.partitions.containsKey(partition)
            || queue.activity.withWork()
                < (long) QueueCaps.PARTITIONS_FACTOR
                    * partitionsMax(queue, plan.count(PlanLimit.MAX_PARTITIONS_PER_QUEUE));
  }

  /** Whether the cap lets a pop by name create a partition; never asked for an SQS queue. */
  public boolean isBelowPartitionCap(Queue queue) {
    return queue.activity.withWork()
        < tenants.limits(queue.tenant()).count(PlanLimit.MAX_PARTITIONS_PER_QUEUE);
  }

  /** Whether the row of a queue's next partition would count towards no storage quota. */
  public boolean includesAnotherPartition(Queue queue) {
    int included = tenants.limits(queue.tenant()).includedPartitions();
    boolean isPlanUnknown = included == 0;
    return isPlanUnknown || queue.partitionCount() < included;
  }

  /** How many more partitions the plan's cap allows a standard (not FIFO) SQS queue. */
  public int partitionsLeft(Queue queue) {
    // This skips partitionsMax: the predefined plans include more than such a queue can have.
    return tenants.limits(queue.tenant()).count(PlanLimit.MAX_PARTITIONS_PER_QUEUE)
        - queue.partitions.size();
  }

  /**
   * The cap on partitions that applies to a queue (null if it is new): usually the given one. But a
   * standard SQS queue keeps all partitions in memory, so instead of a nominal cap it gets the
   * number that its plan includes, unless that is unknown or unlimited.
   */
  public int partitionsMax(Queue queue, int cap) {
    if (queue == null || !queue.isStandardSqs() || cap < QueueCaps.BEYOND_STORAGE) {
      return cap;
    }
    var plan = tenants.limits(queue.tenant());
    return plan.capsPartitions() ? plan.includedPartitions() : cap;
  }
}
