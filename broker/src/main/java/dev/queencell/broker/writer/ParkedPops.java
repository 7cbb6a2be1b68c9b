package dev.queencell.broker.writer;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.rule.DeliveryOptions;
import dev.queencell.broker.store.QueueCount;
import dev.queencell.platform.HttpProblem;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Begins and ends the waits of pops. Used by the writer's thread. */
final class ParkedPops {
  /** The grace in which a timed-out pop takes what is there, after waiting for reads or a batch. */
  private static final long LAST_CALL_NANOS = 2_000_000;

  private final Consumers consumers;
  private final Deliveries delivery;

  ParkedPops(Consumers consumers) {
    this.consumers = consumers;
    this.delivery = consumers.delivery;
  }

  /** Parks a new pop. One that is no long poll stays only until the end of this pass. */
  void arrive(PopWork pop) {
    if (pop.request.leaseId() != null) {
      delivery.leases.releaseRepeated(pop);
    }
    if (pop.isOver()) {
      return;
    }
    var request = pop.request;
    if (request.groupsMax() != PlanHeaders.NO_LIMIT && !findsGroup(request)) {
      pop.reject(GroupCommands.tooManyGroups(request.groupsMax()));
      return;
    }
    if (request.queue() == null) {
      consumers.discovery.arrive(pop);
    } else {
      var queue = delivery.directory.popped(pop.tenant, request.queue());
      var refusal = request.conflation() ? DeliveryOptions.conflationRefusal(queue.options) : null;
      if (refusal != null) {
        pop.reject(HttpProblem.badRequest(refusal));
        return;
      }
      var group = delivery.directory.group(queue, request.group());
      // Conflation is stored with the subscription, so a pinned pop that asks for it subscribes.
      if (request.partition() == null || request.conflation()) {
        GroupStart.register(delivery, group, request);
      } else {
        GroupStart.seedPinned(delivery, group, request);
      }
      pop.asks(group);
      pop.group = group;
      group.park(pop);
      group.lastPopMicros = delivery.commit.createdAtMicros();
      consumers.match.touched.add(group);
    }
    if (pop.waits) {
      // Times out after this pass, so that a pop which expired in the inbox still gets messages.
      long now = delivery.clock.nanoTime();
      endAt(pop, now + Math.max(1, pop.deadlineNanos - now));
    }
    delivery.counters.parked.increment();
  }

  /** Whether the pop's group exists or may be made; for a discovery pop, on some of its queues. */
  private boolean findsGroup(PopRequest request) {
    var directory = delivery.directory;
    Predicate<Queue> admits =
        queue ->
            directory.admitsGroup(request.tenant(), queue, request.group(), request.groupsMax());
    if (request.queue() != null) {
      return admits.test(directory.findPopped(request.tenant(), request.queue()));
    }
    var queues =
        directory.queuesOf(request.tenant()).stream()
            .filter(queue -> queue.matches(request))
            .toList();
    return queues.isEmpty() || queues.stream().anyMatch(admits);
  }

  void endAt(PopWork pop, long nanoTime) {
    pop.alarm = delivery.alarms.at(nanoTime, () -> timedOut(pop));
  }

  private void timedOut(PopWork pop) {
    if (!pop.isOver() && lastCall(pop)) {
      endAt(pop, delivery.clock.nanoTime() + LAST_CALL_NANOS);
      markForMatch(pop);
      return;
    }
    leave(pop);
    if (pop.endEmpty()) {
      countEmpty(pop);
    }
  }

  /** Marks a parked pop for the next match. */
  void markForMatch(PopWork pop) {
    if (pop.group == null) {
      consumers.discovery.mark(pop);
    } else {
      pop.group.markPinned(pop.request.partition());
      delivery.touch(pop.group);
    }
  }

  private static boolean lastCall(PopWork pop) {
    return pop.reads.lastCall() || (pop.group != null && pop.group.fill.lastCall(pop.group, pop));
  }

  /** Unparks a pop, and ends its reads and its timeout. */
  void leave(PopWork pop) {
    pop.reads.end(delivery.reader);
    consumers.rooms.leave(pop);
    if (pop.group == null && consumers.discovery.leave(pop)) {
      delivery.counters.parked.decrement();
    } else if (pop.group != null && pop.group.unpark(pop)) {
      pop.group.lastPopMicros = delivery.commit.createdAtMicros();
      delivery.counters.parked.decrement();
    }
    if (pop.alarm != null) {
      pop.alarm.cancel();
    }
  }

  /**
   * A pop that does not wait is answered in the pass it came in, unless a read is under way for it
   * or its answer has no room yet.
   */
  void endIfImpatient(PopWork pop, boolean readUnderWay) {
    if (pop.waits || readUnderWay || pop.isOver() || consumers.rooms.holds(pop)) {
      return;
    }
    leave(pop);
    if (pop.take()) {
      pop.serve(pop.nothing(), 0);
      countEmpty(pop);
      delivery.commit.answer(pop);
    }
  }

  private void countEmpty(PopWork pop) {
    delivery.counters.popEmpty.increment();
    if (pop.group != null && !pop.group.queue.awaited) {
      delivery.history.add(pop.group.queue, QueueCount.POP_EMPTY, 1);
    }
  }

  /** Answers waiting pops without messages. */
  void endEmpty(List<PopWork> pops) {
    for (var pop : pops) {
      leave(pop);
      pop.endEmpty();
    }
  }

  /** All parked pops, of all tenants. */
  List<PopWork> allParked() {
    var all = new ArrayList<>(consumers.discovery.all());
    delivery.directory.queues().forEach(queue -> all.addAll(queue.waiting()));
    delivery.directory.awaited.all().forEach(queue -> all.addAll(queue.waiting()));
    return all;
  }
}
