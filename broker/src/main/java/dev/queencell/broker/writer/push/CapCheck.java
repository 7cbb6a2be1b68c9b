package dev.queencell.broker.writer.push;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.entries.Entries;
import dev.queencell.broker.writer.inbox.Command.PartitionNames;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueTotals;
import dev.queencell.platform.HttpProblem;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks a request against its plan's limits on queues and partitions, before the request changes
 * anything. Only new names are checked, so existing queues and partitions keep working under a
 * lowered limit. The destination of a pending timer counts as if it existed, because these limits
 * never refuse a timer's message. A partition counts only while it has work.
 */
public record CapCheck(QueueDirectory directory, GrowthLimits growth, Entries entries) {
  private static final int SAMPLE_PARTITIONS = 100;

  private enum CapVerdict {
    FITS,
    EXCEEDS,
    READING // The command waits until the timers' destinations have been read.
  }

  /**
   * Checks all destinations of a command together.
   *
   * @return false when pending timers must be read first; the command is resumed afterwards
   * @throws HttpProblem 403 when the destinations exceed an enforced cap
   */
  public boolean admitUnlessReading(
      WriterCommand<?> command, QueueCaps caps, List<Destination> destinations) {
    if (caps.isUnlimited()) {
      return true;
    }
    Set<String> newQueues = new HashSet<>();
    Map<String, Set<String>> newPartitions = new LinkedHashMap<>();
    for (var to : destinations) {
      var queue = directory.find(command.tenant, to.queue());
      if (queue == null) {
        newQueues.add(to.queue());
      }
      if (to.partition() != null && (queue == null || !queue.hasWritten(to.partition()))) {
        newPartitions.computeIfAbsent(to.queue(), _ -> new HashSet<>()).add(to.partition());
      }
    }
    var verdict = newQueues.isEmpty() ? CapVerdict.FITS : checkQueues(command, caps, newQueues);
    for (var each : newPartitions.entrySet()) {
      if (verdict == CapVerdict.FITS) {
        verdict = checkPartitions(command, caps, each.getKey(), each.getValue());
      }
    }
    return verdict != CapVerdict.READING; // EXCEEDS gets here only if caps are not enforced.
  }

  private CapVerdict checkQueues(WriterCommand<?> command, QueueCaps caps, Set<String> added) {
    var queues = directory.queuesOf(command.tenant);
    var names = queues.stream().map(queue -> queue.key.name());
    var verdict = check(command, /* queue= */ null, queues.size(), names, added, caps.queuesMax);
    if (verdict == CapVerdict.EXCEEDS) {
      caps.exceed(
          PlanLimit.MAX_QUEUES, "one more queue would exceed max_queues = " + caps.queuesMax);
    }
    return verdict;
  }

  private CapVerdict checkPartitions(
      WriterCommand<?> command, QueueCaps caps, String queueName, Set<String> added) {
    var queue = directory.find(command.tenant, queueName);
    int loaded = queue == null ? 0 : queue.activity.withWorkInMemory();
    int cap = growth.partitionsMax(queue, caps.partitionsMax);
    // Only the partitions in memory are known by name, so the others lower the cap.
    int others = queue == null ? 0 : queue.activity.withWork() - loaded;
    Stream<Partition> inMemory =
        queue == null ? Stream.empty() : queue.partitions.values().stream();
    var names = inMemory.filter(one -> queue.activity.hasWork(one)).map(one -> one.name);
    var verdict = check(command, queueName, loaded, names, added, Math.max(0, cap - others));
    if (verdict == CapVerdict.EXCEEDS) {
      caps.exceed(
          PlanLimit.MAX_PARTITIONS_PER_QUEUE,
          "one more partition of this queue would exceed max_partitions_per_queue = "
              + cap
              + "; only partitions with uncompleted messages count, so consume some and retry"
              + (caps.showsUse ? laggard(queue) : ""));
    }
    return verdict;
  }

  /** Names the group that lags in the most partitions, judged by a sample of those in memory. */
  private static String laggard(Queue queue) {
    if (queue == null || queue.activity.withWork() == 0) {
      return "";
    }
    var sample =
        queue.partitions.values().stream()
            .filter(queue.activity::hasWork)
            .limit(SAMPLE_PARTITIONS)
            .toList();
    return queue.groups.values().stream()
        .map(
            group -> Map.entry(group.name, new QueueTotals(queue).laggingPartitions(group, sample)))
        .filter(lag -> lag.getValue() > 0)
        .max(Map.Entry.comparingByValue())
        .map(lag -> " (consumer group \"%s\" lags most)".formatted(lag.getKey()))
        .orElse(" (no consumer group reads them)");
  }

  /**
   * Whether new names fit beside those of pending timers and the {@code count} in {@code counted},
   * which is read only near the cap. They name partitions of {@code queue}, or queues if it is
   * null.
   */
  private CapVerdict check(
      WriterCommand<?> command,
      String queue,
      long count,
      Stream<String> counted,
      Set<String> added,
      long cap) {
    long timers = entries.sum(command.tenant, EntryKey.Kind.TIMER).entries();
    if (count + timers + added.size() <= cap) { // Even if each timer has a new name.
      return CapVerdict.FITS;
    }
    if (timers == 0) {
      return CapVerdict.EXCEEDS;
    }
    var promised = entries.timerDestinations.of(command, queue);
    if (promised == null) {
      return CapVerdict.READING;
    }
    long unpromised = added.stream().filter(promised::lacks).count();
    long roomForCounted = cap - promised.size() - unpromised;
    if (count <= roomForCounted
        || counted.filter(promised::lacks).limit(cap + 1).count() <= roomForCounted) {
      return CapVerdict.FITS;
    }
    if (promised.rereadsIfStale(command)) {
      return CapVerdict.READING;
    }
    return unpromised == 0 ? CapVerdict.FITS : CapVerdict.EXCEEDS; // Promised names add nothing.
  }

  /** Has the destinations brought into memory, if a quota must know which partitions exist. */
  public static void name(QueueCaps caps, List<Destination> destinations, PartitionNames names) {
    if (caps.hasPartitionQuota()) {
      destinations.forEach(to -> names.add(to.queue(), to.partition()));
    }
  }
}
