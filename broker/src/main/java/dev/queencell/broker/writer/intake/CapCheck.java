package dev.queencell.broker.writer.intake;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.writer.entries.Entries;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.state.Partition;
import dev.queencell.broker.writer.state.Queue;
import dev.queencell.broker.writer.state.QueueDirectory;
import dev.queencell.platform.HttpProblem;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Holds a request to its plan's caps on queues and partitions, before the request changes anything.
 * Only new queues and partitions without work are checked, so the others keep working under a
 * lowered cap. The destination of a pending timer counts as if it existed, because a timer's
 * message is never refused.
 */
public record CapCheck(QueueDirectory directory, Entries entries) {
  private enum Verdict {
    FITS,
    EXCEEDS,
    READING
  }

  /**
   * Checks all destinations of a work together.
   *
   * @return false when pending timers must be read first; the work is resumed afterwards
   * @throws HttpProblem 403 when the destinations exceed an enforced cap
   */
  public boolean admit(WriterCommand<?> work, QueueCaps caps, List<Destination> destinations) {
    if (caps.isUnlimited()) {
      return true;
    }
    Set<String> newQueues = new HashSet<>();
    Map<String, Set<String>> newPartitions = new LinkedHashMap<>();
    for (var to : destinations) {
      var queue = directory.find(work.tenant, to.queue());
      if (queue == null) {
        newQueues.add(to.queue());
      }
      if (to.partition() != null && (queue == null || !queue.hasWorkIn(to.partition()))) {
        newPartitions.computeIfAbsent(to.queue(), _ -> new HashSet<>()).add(to.partition());
      }
    }
    var verdict = newQueues.isEmpty() ? Verdict.FITS : checkQueues(work, caps, newQueues);
    for (var each : newPartitions.entrySet()) {
      if (verdict == Verdict.FITS) {
        verdict = checkPartitions(work, caps, each.getKey(), each.getValue());
      }
    }
    return verdict != Verdict.READING;
  }

  private Verdict checkQueues(WriterCommand<?> work, QueueCaps caps, Set<String> added) {
    var queues = directory.queuesOf(work.tenant);
    var names = queues.stream().map(queue -> queue.key.name());
    var verdict = check(work, null, queues.size(), names, added, caps.queuesMax);
    if (verdict == Verdict.EXCEEDS) {
      caps.exceed(
          PlanLimit.MAX_QUEUES, "one more queue would exceed max_queues = " + caps.queuesMax);
    }
    return verdict;
  }

  private Verdict checkPartitions(
      WriterCommand<?> work, QueueCaps caps, String queueName, Set<String> added) {
    var queue = directory.find(work.tenant, queueName);
    int withWork = queue == null ? 0 : queue.idle.withWork();
    int cap = caps.partitionsMax;
    var verdict = check(work, queueName, withWork, countedPartitions(queue), added, cap);
    if (verdict == Verdict.EXCEEDS) {
      caps.exceed(
          PlanLimit.MAX_PARTITIONS_PER_QUEUE,
          "one more partition of this queue would exceed max_partitions_per_queue = "
              + cap
              + "; only partitions with uncompleted messages count, so consume some and retry");
    }
    return verdict;
  }

  /** The names of the partitions that count against the cap; none for a missing queue. */
  private static Stream<String> countedPartitions(Queue queue) {
    return queue == null
        ? Stream.empty()
        : queue.partitions.values().stream().filter(Partition::hasWork).map(one -> one.name);
  }

  /**
   * Whether new names fit beside those that count already and those of pending timers.
   *
   * @param queue whose partitions the names are; null for the names of queues
   * @param count the length of {@code counted}, which is evaluated only near the cap
   */
  private Verdict check(
      WriterCommand<?> work,
      String queue,
      long count,
      Stream<String> counted,
      Set<String> added,
      long cap) {
    long timers = entries.sum(work.tenant, EntryKey.Kind.TIMER).entries();
    if (count + timers + added.size() <= cap) {
      return Verdict.FITS;
    }
    if (timers == 0) {
      return Verdict.EXCEEDS;
    }
    var promised = entries.timerDestinations.of(work, queue);
    if (promised == null) {
      return Verdict.READING;
    }
    long unpromised = added.stream().filter(promised::lacks).count();
    long free = cap - promised.size() - unpromised;
    if (count <= free || counted.filter(promised::lacks).limit(cap + 1).count() <= free) {
      return Verdict.FITS;
    }
    if (promised.refresh(work)) {
      return Verdict.READING;
    }
    return unpromised == 0 ? Verdict.FITS : Verdict.EXCEEDS;
  }
}
