package dev.queencell.broker.features.ephemeral;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * One consumer group's state in an ephemeral (in-memory) queue: the messages that it has yet to
 * complete, each due or leased, and its waiting pops. Guarded by the lock of {@link
 * EphemeralQueues}.
 */
final class Subscription {
  /** In place of a partition's name: whichever has the oldest message. */
  static final String ANY = "";

  private static final Comparator<Delivery> BY_NUMBER = Comparator.comparingLong(d -> d.number);

  /**
   * The delivery state of one uncompleted message for one group: its attempts and its lease's end.
   */
  static final class Delivery {
    final long number;
    final String partition;
    int attempts;
    private long leaseEndNanos;

    Delivery(long number, String partition) {
      this.number = number;
      this.partition = partition;
    }
  }

  /** Messages that were dropped before this group had completed them. */
  long skipped;

  long usedNanos;

  private final Map<Long, Delivery> pending = new HashMap<>();
  private final NavigableSet<Delivery> due = new TreeSet<>(BY_NUMBER);
  private final NavigableSet<Delivery> dueByPartition =
      new TreeSet<>(
          Comparator.<Delivery, String>comparing(d -> d.partition).thenComparing(BY_NUMBER));
  private final NavigableSet<Delivery> leased =
      new TreeSet<>(
          Comparator.<Delivery>comparingLong(d -> d.leaseEndNanos).thenComparing(BY_NUMBER));

  /** The waiting pops of each partition, oldest first. A message wakes only the oldest. */
  private final Map<String, SequencedSet<Runnable>> waitingPops = new HashMap<>();

  Set<Long> pending() {
    return pending.keySet();
  }

  /** Makes a message due, for the first time or again. */
  void offer(Delivery delivery) {
    pending.put(delivery.number, delivery);
    leased.remove(delivery);
    due.add(delivery);
    dueByPartition.add(delivery);
    wake(delivery.partition);
    wake(ANY);
  }

  /** The oldest due messages. */
  List<Delivery> due(String partition, int countMax) {
    var from =
        partition.equals(ANY)
            ? due
            : dueByPartition.subSet(
                new Delivery(Long.MIN_VALUE, partition), new Delivery(Long.MAX_VALUE, partition));
    var oldest = new ArrayList<Delivery>();
    for (var each = from.iterator(); each.hasNext() && oldest.size() < countMax; ) {
      oldest.add(each.next());
    }
    return oldest;
  }

  void lease(Delivery delivery, long endNanos) {
    due.remove(delivery);
    dueByPartition.remove(delivery);
    delivery.attempts++;
    delivery.leaseEndNanos = endNanos;
    leased.add(delivery);
  }

  /** The leased message of a number, or null. */
  Delivery leased(long number) {
    var delivery = pending.get(number);
    return delivery != null && leased.contains(delivery) ? delivery : null;
  }

  long nextLeaseEndNanos() {
    return leased.isEmpty() ? Long.MAX_VALUE : leased.first().leaseEndNanos;
  }

  Delivery nextToEnd() {
    return leased.first();
  }

  /** False when the message was not pending. */
  boolean remove(long number) {
    var delivery = pending.remove(number);
    if (delivery != null && !leased.remove(delivery)) {
      due.remove(delivery);
      dueByPartition.remove(delivery);
    }
    return delivery != null;
  }

  void join(String partition, Runnable wake) {
    waitingPops.computeIfAbsent(partition, key -> new LinkedHashSet<>()).add(wake);
  }

  /** Removes a waiting pop, and wakes the next one: messages may be left, and leases may end. */
  void leave(String partition, Runnable wake) {
    waitingPops.computeIfPresent(
        partition, (key, pops) -> pops.remove(wake) && pops.isEmpty() ? null : pops);
    wake(partition);
  }

  void wakeAll() {
    waitingPops.values().forEach(pops -> pops.forEach(Runnable::run));
  }

  boolean isBusy() {
    return !waitingPops.isEmpty() || !leased.isEmpty();
  }

  private void wake(String partition) {
    var pops = waitingPops.get(partition);
    if (pops != null) {
      pops.getFirst().run();
    }
  }
}
