package dev.queencell.broker.writer.pop;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.rule.DeliveryOptions;
import dev.queencell.broker.writer.delivery.Subscriptions;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueCharge;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.targets.TargetGroup;
import dev.queencell.platform.HttpProblem;
import java.util.function.Predicate;

/**
 * Admits a new pop: checks it against its tenant's permissions, plan and memory, creates and
 * subscribes its consumer group if need be, and parks the pop. It delivers nothing; {@link
 * PopMatch} does that later in the same pass.
 *
 * <p>A discovery pop is parked without a group, since matching queues may appear while it waits.
 * Each match checks those with {@link #mayServe}, and joins them with {@link #subscribe}.
 */
public record PopArrival(
    QueueDirectory directory,
    GrowthLimits growth,
    Subscriptions subscriptions,
    PopsByName byName,
    ParkedPops parked) {
  /** Subscribes the group of a new pop, and parks the pop for the next match. */
  public void arrive(PopCommand pop) {
    var request = pop.request;
    if (pop.isOver()) {
      return;
    }
    if (request.terms().isForTarget() && !findsTarget(request)) {
      pop.endEmpty();
      return;
    }
    if (request.subscribes() && !request.maySubscribe() && !findsSubscription(request)) {
      pop.reject(Grants.mayNotSubscribe(request.queue(), request.group()));
      return;
    }
    if (request.groupsMax() != PlanHeaders.NO_LIMIT && !findsGroup(request)) {
      pop.reject(GroupCommands.tooManyGroups(request.groupsMax()));
      return;
    }
    growth.requireCapacity(pop.tenant, bytesToSubscribe(request));
    if (request.queue() == null) {
      parked.park(pop, null);
      return;
    }
    var queue = directory.popped(pop.tenant, request.queue());
    if (!admitsLeases(queue, request)) {
      throw EngineUnavailableException.memoryFull();
    }
    var refusal = request.conflation() ? DeliveryOptions.conflationRefusal(queue.options()) : null;
    if (refusal != null) {
      pop.reject(HttpProblem.badRequest(refusal));
      return;
    }
    var group = directory.group(queue, request.group());
    forgetAbandonedDeletion(group);
    if (request.subscribes()) {
      subscriptions.register(group, request);
    } else {
      byName.record(group, request);
    }
    parked.park(pop, group);
  }

  /** Whether the deliverer pops for the target that its queue has now. */
  private boolean findsTarget(PopRequest request) {
    var queue = request.queue() == null ? null : directory.find(request.tenant(), request.queue());
    return TargetGroup.isCurrent(queue, request.terms().targetRevision());
  }

  private boolean findsSubscription(PopRequest request) {
    var queue = directory.findPopped(request.tenant(), request.queue());
    var group = queue == null ? null : queue.groups.get(request.group());
    return group != null && group.isRegistered();
  }

  /**
   * Forgets that a deletion of the group once began and never ended. The group still pops, so it
   * completes the messages that the deletion has requeued, and no later group need inherit them.
   */
  private void forgetAbandonedDeletion(Group group) {
    if (group.isDeletionAbandoned()) {
      directory.orphan(group.queue, 0);
    }
  }

  private static boolean admitsLeases(Queue queue, PopRequest request) {
    return request.autoAck() || queue.charge.admitsLeases(request.group());
  }

  /** The memory that a pop adds; for a discovery pop, the least on any of its queues. */
  private long bytesToSubscribe(PopRequest request) {
    if (request.queue() == null) {
      return growth.isShortOfCapacity(request.tenant())
          ? directory.queuesOf(request.tenant()).stream()
              .filter(queue -> queue.matches(request))
              .mapToLong(queue -> queue.charge.ofRegistering(request.group()))
              .min()
              .orElse(0)
          : 0;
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
  private boolean findsGroup(PopRequest request) {
    Predicate<Queue> admits =
        queue -> growth.admitsGroup(request.tenant(), queue, request.group(), request.groupsMax());
    if (request.queue() != null) {
      return admits.test(directory.findPopped(request.tenant(), request.queue()));
    }
    var queues =
        directory.queuesOf(request.tenant()).stream()
            .filter(queue -> queue.matches(request))
            .toList();
    return queues.isEmpty() || queues.stream().anyMatch(admits);
  }

  /** Whether a queue matches a discovery pop, and the limits allow its group and leases. */
  boolean mayServe(Queue queue, PopRequest request) {
    return queue.matches(request)
        && admitsLeases(queue, request)
        && growth.admitsGroup(request.tenant(), queue, request.group(), request.groupsMax())
        && growth.hasCapacity(request.tenant(), queue.charge.ofRegistering(request.group()));
  }

  /** Returns a discovery pop's group on one queue, which is created and subscribed if need be. */
  Group subscribe(Queue queue, PopRequest request) {
    var group = directory.group(queue, request.group());
    forgetAbandonedDeletion(group);
    subscriptions.register(group, request);
    return group;
  }
}
