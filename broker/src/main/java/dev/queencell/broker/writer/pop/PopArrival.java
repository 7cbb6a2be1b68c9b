package dev.queencell.broker.writer.pop;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.engine.NameShape;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.rule.DeliveryOptions;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.writer.delivery.ModeChanges;
import dev.queencell.broker.writer.delivery.Subscriptions;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueCharge;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.StorageQuota;
import dev.queencell.platform.HttpProblem;

/**
 * Admits a new pop: checks it against its tenant's permissions, plan and memory, creates and
 * subscribes its consumer group if need be, and parks the pop. It delivers nothing; {@link
 * PopMatch} does that later in the same pass.
 */
public record PopArrival(
    QueueDirectory directory,
    GrowthLimits growth,
    Subscriptions subscriptions,
    ModeChanges modes,
    StorageQuota quota,
    Disk disk,
    DiscoveryPops discovery,
    ParkedPops parked,
    PopHooks hooks) {
  /** Pops add no rows that count as storage beyond this share of a quota; pushes need the rest. */
  private static final double QUOTA_SHARE_MAX = 0.75;

  public void arrive(PopCommand pop) {
    var request = pop.request;
    if (pop.isOver()) {
      return;
    }
    if (!hooks.admits(request)) {
      pop.endEmpty();
      return;
    }
    if (request.subscribes() && !request.allowed().maySubscribe() && !hasSubscription(request)) {
      pop.reject(Grants.mayNotSubscribe(request.queue(), request.group()));
      return;
    }
    if (request.allowed().groupsMax() != PlanHeaders.NO_LIMIT && !isWithinGroupLimit(request)) {
      pop.reject(GroupCommands.tooManyGroups(request.allowed().groupsMax()));
      return;
    }
    growth.requireMemory(pop.tenant, bytesToSubscribe(request));
    if (request.queue() == null) {
      parked.park(pop, /* group= */ null);
      return;
    }
    var queue = directory.findOrAwait(pop.tenant, request.queue());
    if (!admitsLeases(queue, request)) {
      throw EngineUnavailableException.memoryFull();
    }
    var refusal =
        request.subscriber().conflation()
            ? DeliveryOptions.conflationRefusal(queue.optionsOf(request.group()))
            : null;
    if (refusal != null) {
      pop.reject(HttpProblem.badRequest(refusal));
      return;
    }
    var group = modes.groupOf(queue, request.subscriber());
    if (request.subscribes()) {
      subscriptions.registerOnce(group, request);
    } else {
      recordByName(group, request);
    }
    parked.park(pop, group);
  }

  private boolean hasSubscription(PopRequest request) {
    var queue = directory.findPopped(request.tenant(), request.queue());
    var group = queue == null ? null : queue.groups.get(request.group());
    return group != null && group.isRegistered();
  }

  static boolean admitsLeases(Queue queue, PopRequest request) {
    return request.autoAck() || queue.charge.admitsLeases(request.group());
  }

  /** The memory that a pop adds; for a discovery pop, the least on any of its queues. */
  private long bytesToSubscribe(PopRequest request) {
    if (request.queue() == null) {
      return discovery.bytesToSubscribe(request);
    }
    var queue = directory.findPopped(request.tenant(), request.queue());
    if (queue == null) {
      return QueueCharge.ofQueue(request.queue());
    }
    if (request.subscribes()) {
      return queue.charge.ofRegistering(request.group());
    }
    var partition = queue.partitions.get(request.partition());
    boolean lacksCursor = partition != null && partition.cursor(request.group()) == null;
    return queue.charge.ofCursors(request.group(), lacksCursor ? 1 : 0);
  }

  /** Whether the pop's group exists or may be made; for a discovery pop, on some of its queues. */
  private boolean isWithinGroupLimit(PopRequest request) {
    return request.queue() == null
        ? discovery.admitsGroup(request)
        : growth.admitsGroup(directory.findPopped(request.tenant(), request.queue()), request);
  }

  /**
   * Records which partitions a consumer group reads that has no subscription: each pop of one
   * partition leaves a cursor there, and creates the partition if need be. Only that cursor makes
   * retention wait for the group, and gives it a lag. Where a limit leaves no room for a new
   * partition, the pop records nothing, and goes on.
   */
  private void recordByName(Group group, PopRequest request) {
    if (group.subscribes()) {
      return;
    }
    group.poppedByName();
    var partition = group.queue.partitions.get(request.partition());
    if (partition == null && mayCreate(group, request.partition())) {
      partition = directory.findOrCreatePartition(group.queue, request.partition());
    }
    if (partition != null) {
      partition.countCleanupFrom(group.nowMicros());
      subscriptions.placeByNameOnce(group, partition, request);
    }
  }

  private boolean mayCreate(Group group, String name) {
    var queue = group.queue;
    var tenant = queue.tenant();
    long heapBytes = QueueCharge.ofPartition(queue, name) + queue.charge.ofCursors(group.name, 1);
    return !queue.awaited()
        && !queue.isSqs()
        && NameShape.problemOf(name) == null
        && !disk.refuses(tenant)
        && growth.hasMemory(tenant, heapBytes)
        && growth.isBelowPartitionCap(queue)
        // The plan includes some partitions; each further one counts as storage.
        && (growth.includesAnotherPartition(queue) || !quota.isAboveShare(tenant, QUOTA_SHARE_MAX));
  }
}
