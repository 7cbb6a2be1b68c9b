package dev.queencell.proxy.limit;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.api.route.Feature;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.directory.ClusterView;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The queues and partitions that one cluster has, for the caps on their number: what the broker
 * lists, and what was admitted here since. The broker is asked when a name comes that is not known
 * yet: once for the queues, and once for the partitions of each queue that had some before this
 * process saw it. So a cap of N means N, also after a restart, and what exists keeps working.
 *
 * <p>Empty partitions don't count against the cap. A push may fill one at any time, so the broker
 * is asked which are empty only when that decides, and at most once a second for a queue.
 *
 * <p>Holds what exists and what the caps allow: what is refused, or only would be, is not recorded.
 * Admitting is one step under a lock, so that two that come at once can't both be the last.
 *
 * <p>Thread-safe.
 */
public final class QueueRegistry {
  /** Which cap a new pair is over. */
  public enum Verdict {
    ADMITTED,
    TOO_MANY_QUEUES,
    TOO_MANY_PARTITIONS,
    TOO_MANY_EMPTY_PARTITIONS
  }

  private static final class Queue {
    final Set<String> partitions = new HashSet<>();

    /**
     * Those of the partitions that were admitted here and that no list has had yet, with the time.
     */
    final Map<String, Long> unlistedAtNs = new HashMap<>();

    /** How many partitions were empty at the last recount. */
    long empty;

    long recountDueNs = System.nanoTime();

    /** How many the broker has: a floor while their names are not known. */
    long stored;

    /** True when all of the broker's are in {@link #partitions}. */
    boolean namesKnown;

    /** True when those of pending timers are in {@link #partitions} too. */
    boolean timersKnown;

    /** A push that was admitted at this time may not have reached the broker's list yet. */
    long admittedAtNs;

    void learnNames(Set<String> names) {
      partitions.addAll(names);
      namesKnown = true;
    }

    /** Without all names, the broker's count is a floor. */
    long size() {
      return Math.max(partitions.size(), stored);
    }
  }

  /** By then what was admitted is in the broker's list, or will never be. */
  private static final long ADMISSION_SETTLES_NS = TimeUnit.SECONDS.toNanos(60);

  /** With its empty partitions, a queue has at most so many times the cap. */
  static final int CAPS_WITH_EMPTY = 4;

  private static final long RECOUNT_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private final ReentrantLock lock = new ReentrantLock();
  private final Map<String, Queue> queues = new HashMap<>();
  private final AtomicBoolean doubted = new AtomicBoolean();
  private boolean wasAsked;
  private boolean listed;
  private volatile boolean unsettled;
  private boolean hasForgotten;

  /** Gone from the broker, and yet to be taken out of {@link #queues}. */
  private final Deque<String> gone = new ConcurrentLinkedDeque<>();

  /** Records a pair if the caps allow it; without a partition, the queue alone. */
  public Verdict admit(
      String queueName, String partition, ClusterView cluster, Inventory inventory) {
    var limits = cluster.limits();
    lock.lock();
    try {
      if (isKnown(queueName, partition, limits)) {
        return Verdict.ADMITTED;
      }
      if (!wasAsked && cluster.features().contains(Feature.TIMERS)) {
        // A first pair mostly exists, and then needs no question about timers.
        wasAsked = true;
        inventory.queues(cluster).ifPresent(this::take);
        if (isKnown(queueName, partition, limits)) {
          return Verdict.ADMITTED;
        }
        listed &= queues.containsKey(queueName);
      }
      // Before the list of queues: a timer that fires in between is then in one of the two.
      var promised = promisedQueues(queueName, cluster, inventory);
      if (doubted.getAndSet(false) || !listed) {
        listed = false;
        inventory.queues(cluster).ifPresent(this::take);
      }
      boolean capsPartitions = limits.has(PlanLimit.MAX_PARTITIONS_PER_QUEUE);
      var queue = queues.get(queueName);
      if (queue == null) {
        long missing = promised.stream().filter(name -> !queues.containsKey(name)).count();
        if (!promised.contains(queueName)
            && isOver(queues.size() + missing + 1, limits.get(PlanLimit.MAX_QUEUES))) {
          return Verdict.TOO_MANY_QUEUES;
        }
        queue = new Queue();
        queue.namesKnown = true;
      } else if (partition == null) {
        return Verdict.ADMITTED;
      }
      if (partition != null && capsPartitions) {
        learnPartitions(queueName, queue, cluster, inventory);
      }
      if (queue.partitions.contains(partition)) {
        return Verdict.ADMITTED;
      }
      if (partition != null && capsPartitions) {
        var verdict = roomForPartition(queueName, queue, cluster, inventory);
        if (verdict != Verdict.ADMITTED) {
          return verdict;
        }
        queue.partitions.add(partition);
        queue.unlistedAtNs.put(partition, System.nanoTime());
      }
      queue.admittedAtNs = System.nanoTime();
      queues.put(queueName, queue);
      unsettled = true;
      return Verdict.ADMITTED;
    } finally {
      lock.unlock();
    }
  }

  private static Verdict roomForPartition(
      String name, Queue queue, ClusterView cluster, Inventory inventory) {
    long cap = cluster.limits().get(PlanLimit.MAX_PARTITIONS_PER_QUEUE);
    if (queue.size() < cap) {
      return Verdict.ADMITTED;
    }
    // A list is not worth its cost for a queue that is far beyond the cap, as in shadow mode.
    if (queue.size() <= CAPS_WITH_EMPTY * cap && System.nanoTime() - queue.recountDueNs >= 0) {
      recount(name, queue, cluster, inventory);
    }
    if (queue.size() - queue.empty >= cap) {
      return Verdict.TOO_MANY_PARTITIONS;
    }
    return queue.size() < CAPS_WITH_EMPTY * cap
        ? Verdict.ADMITTED
        : Verdict.TOO_MANY_EMPTY_PARTITIONS;
  }

  /** Learns which of a queue's partitions are empty, and forgets those that the broker removed. */
  private static void recount(String name, Queue queue, ClusterView cluster, Inventory inventory) {
    // Before the list: a timer that fires in between is then in one of the two.
    var promised =
        cluster.features().contains(Feature.TIMERS)
            ? inventory.timerPartitions(cluster, name).orElse(null)
            : Set.<String>of();
    var listed = promised == null ? null : inventory.partitions(cluster, name).orElse(null);
    long now = System.nanoTime();
    queue.recountDueNs = now + RECOUNT_INTERVAL_NS;
    queue.empty = 0;
    if (listed == null) {
      return;
    }
    queue.unlistedAtNs.keySet().removeIf(listed.names()::contains);
    queue.unlistedAtNs.values().removeIf(atNs -> now - atNs >= ADMISSION_SETTLES_NS);
    queue.partitions.retainAll(queue.unlistedAtNs.keySet());
    queue.partitions.addAll(promised);
    queue.learnNames(listed.names());
    queue.stored = listed.names().size();
    queue.empty = listed.empty().stream().filter(one -> !promised.contains(one)).count();
  }

  /** Completes a queue's partitions: those that exist, and those that pending timers will make. */
  private void learnPartitions(String name, Queue queue, ClusterView cluster, Inventory inventory) {
    if (!queue.timersKnown && cluster.features().contains(Feature.TIMERS)) {
      var promised = inventory.timerPartitions(cluster, name);
      promised.ifPresent(queue.partitions::addAll);
      queue.timersKnown = promised.isPresent();
      // A timer may have fired since the names were listed.
      queue.namesKnown = false;
    }
    if (!queue.namesKnown) {
      inventory
          .partitions(cluster, name)
          .map(Inventory.Partitions::names)
          .ifPresent(queue::learnNames);
    }
    if (!queue.partitions.isEmpty()) {
      queues.put(name, queue);
    }
  }

  /** The queues that pending timers will make if they are missing, where a new queue must know. */
  private Set<String> promisedQueues(String queueName, ClusterView cluster, Inventory inventory) {
    if (queues.containsKey(queueName)
        || !cluster.limits().has(PlanLimit.MAX_QUEUES)
        || !cluster.features().contains(Feature.TIMERS)) {
      return Set.of();
    }
    // A timer may have made a forgotten queue anew since the last list.
    listed &= !hasForgotten;
    return inventory.timerQueues(cluster);
  }

  /**
   * True when a pair is known to be admitted; false also while somebody asks the broker, since this
   * doesn't wait.
   */
  public boolean isKnown(String queueName, String partition, ClusterLimits limits) {
    if (!lock.tryLock()) {
      return false;
    }
    try {
      forgetGone();
      var queue = queues.get(queueName);
      return queue != null
          && (partition == null
              || !limits.has(PlanLimit.MAX_PARTITIONS_PER_QUEUE)
              || queue.partitions.contains(partition));
    } finally {
      lock.unlock();
    }
  }

  /** Forgets a deleted queue. Never blocks, even while another thread asks the broker. */
  public void remove(String queue) {
    gone.add(queue);
    if (lock.tryLock()) {
      try {
        forgetGone();
      } finally {
        lock.unlock();
      }
    }
  }

  /** Drops the deleted queues. The caller holds the lock. */
  private void forgetGone() {
    for (var queue = gone.poll(); queue != null; queue = gone.poll()) {
      queues.remove(queue);
      hasForgotten = true;
    }
  }

  /** Merges the broker's complete list of queues into this registry. */
  void take(Inventory.Queues found) {
    lock.lock();
    try {
      long now = System.nanoTime();
      listed = true;
      var counts = found.partitionsByQueue();
      hasForgotten |=
          queues
              .keySet()
              .removeIf(name -> !counts.containsKey(name) && isSettled(queues.get(name), now));
      counts.forEach((name, stored) -> take(name, stored, now));
      found.partitionNames().forEach((name, names) -> queues.get(name).learnNames(names));
      unsettled = !queues.values().stream().allMatch(queue -> isSettled(queue, now));
    } finally {
      lock.unlock();
    }
  }

  /** True until a list of the broker has settled all that was admitted here. */
  boolean isUnsettled() {
    return unsettled;
  }

  /**
   * Makes the next unknown name reload the broker's list. Never blocks: the change feed calls it.
   */
  public void doubt() {
    doubted.set(true);
  }

  private void take(String name, long stored, long now) {
    var queue = queues.computeIfAbsent(name, ignored -> new Queue());
    queue.stored = stored;
    if (stored == 0) {
      queue.namesKnown = true;
    }
    queue.unlistedAtNs.values().removeIf(atNs -> now - atNs >= ADMISSION_SETTLES_NS);
    // Partitions were deleted, or created without this proxy: the known names are stale.
    if (stored != queue.partitions.size() && isSettled(queue, now)) {
      queue.partitions.clear();
      queue.namesKnown = stored == 0;
      queue.timersKnown = false;
    }
  }

  private static boolean isSettled(Queue queue, long now) {
    return queue.admittedAtNs == 0 || now - queue.admittedAtNs >= ADMISSION_SETTLES_NS;
  }

  private static boolean isOver(long count, long cap) {
    return cap != ClusterLimits.UNLIMITED && count > cap;
  }
}
