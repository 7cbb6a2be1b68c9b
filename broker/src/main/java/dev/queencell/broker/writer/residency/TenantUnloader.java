package dev.queencell.broker.writer.residency;

import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.writer.admin.BacklogRanking;
import dev.queencell.broker.writer.admin.Inventories;
import dev.queencell.broker.writer.admin.QueueViews;
import dev.queencell.broker.writer.dedup.DedupBudget;
import dev.queencell.broker.writer.dedup.PartitionKeys;
import dev.queencell.broker.writer.inbox.Inbox;
import dev.queencell.broker.writer.pop.ParkedPops;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.TailCache;
import dev.queencell.broker.writer.queue.TenantHooks;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import dev.queencell.broker.writer.tenant.MemoryAccounting;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Removes the queues of tenants from memory, between two commits. Their database rows, and a {@link
 * SavedQueue} for each queue, keep all state that a client could notice. {@link Eviction} calls, in
 * order: {@link #nextQueues}, {@link #summarize}, {@link #save} and {@code unload}.
 *
 * @param queueWakeMicros when a queue next has work beside that of its partitions in memory
 * @param isWaitedFor whether a tenant has pops over several queues, or commands that wait for a
 *     read or a retry
 */
public record TenantUnloader(
    Inbox inbox,
    OpenCommit commit,
    QueueDirectory directory,
    MemoryAccounting accounting,
    ColdReader reader, // Runs database reads on another thread.
    TailCache cache, // Recent messages.
    DedupBudget windows, // Deduplication keys.
    ParkedPops parked,
    RetentionSchedule retention,
    BacklogRanking backlogs, // The backlog metrics by group; keeps copies for unloaded tenants.
    TenantHooks hooks, // Knows when a delivery to a queue's HTTP endpoint is next due.
    ToLongFunction<Queue> queueWakeMicros,
    Predicate<UUID> isWaitedFor) {

  /** Whether a read, task or request is under way that will use the tenant's objects again. */
  public boolean isAtWork(UUID tenant) {
    return isAtWork(tenant, directory.poppedOf(tenant));
  }

  public boolean isAtWork(UUID tenant, List<Queue> queues) {
    return reader.isReadingFor(tenant)
        || isWaitedFor.test(tenant)
        || queues.stream().anyMatch(TenantUnloader::isAtWork);
  }

  private static boolean isAtWork(Queue queue) {
    return queue.isInUse()
        || queue.partitions.values().stream()
            .anyMatch(one -> PartitionKeys.areBeingRead(one) || RetentionSchedule.isTaken(one));
  }

  /** Whether {@link #isAtWork}, or the tenant has commands in the inbox. */
  public boolean isInUse(UUID tenant) {
    return inbox.hasTurn(tenant) || isAtWork(tenant);
  }

  /** Adds each queue's {@link SavedQueue} and unwritten leases to the open commit. */
  void save(Collection<Queue> queues) {
    for (var queue : queues) {
      for (var partition : queue.partitions.values()) {
        for (var cursor : partition.cursors()) {
          cursor.stored().writeRelaxedLease();
        }
      }
      SavedQueue.save(queue, commit.rows());
    }
  }

  /** When retention, a cursor or a queue next needs the tenant loaded; MAX_VALUE for never. */
  long wakeMicros(UUID tenant) {
    return wakeMicros(directory.queuesOf(tenant));
  }

  private long wakeMicros(Collection<Queue> queues) {
    long micros = Long.MAX_VALUE;
    for (var queue : queues) {
      if (queue.isSqs() && queue.options().sqs().runningMove() != null) {
        return 0;
      }
      micros = Math.min(micros, queueWakeMicros.applyAsLong(queue));
      for (var partition : queue.partitions.values()) {
        micros = Math.min(micros, retention.wakeMicros(partition));
        for (var cursor : partition.cursors()) {
          micros = Math.min(micros, cursor.times().wakeMicros());
        }
      }
    }
    return micros;
  }

  /** The next queues of a tenant to unload: up to the one that brings them to {@code bytesMax}. */
  List<Queue> nextQueues(UUID tenant, long bytesMax) {
    var queues = directory.poppedOf(tenant);
    int count = 0;
    for (long bytes = 0; count < queues.size() && bytes < bytesMax; count++) {
      bytes += queues.get(count).charge.bytes();
    }
    return queues.subList(0, count);
  }

  /**
   * Sums up some queues of a tenant that are about to leave. The first step also counts the
   * tenant's heap outside its queues, such as former partition ids; {@code unload} frees that.
   */
  TenantSummary summarize(UUID tenant, List<Queue> leaving, long wakeAtMicrosMin) {
    long stayingBytes = bytesOf(directory.poppedOf(tenant)) - bytesOf(leaving);
    var queues = leaving.stream().filter(queue -> !queue.awaited()).toList();
    var views = queues.stream().map(queue -> QueueViews.of(queue, commit.timeline())).toList();
    var deepest =
        views.stream()
            .filter(view -> view.deadLetters() > 0)
            .max(Comparator.comparingLong(QueueView::deadLetters));
    var deadLetters =
        new TenantSummary.DeadLetters(
            views.stream().mapToLong(QueueView::deadLetters).sum(),
            queues.stream().mapToLong(queue -> queue.deadLetterBytes()).sum(),
            deepest.map(QueueView::name).orElse(null),
            deepest.map(QueueView::deadLetters).orElse(0L));
    return new TenantSummary(
        Math.max(wakeAtMicrosMin, wakeMicros(queues)),
        accounting.bytes(tenant) - stayingBytes,
        views.size(),
        views.stream().mapToLong(QueueView::partitionCount).sum(),
        leaving.stream().mapToLong(Queue::namedGroups).sum(),
        views.stream().mapToLong(QueueView::retained).sum(),
        views.stream().mapToLong(QueueView::pending).sum(),
        views.stream().mapToLong(QueueView::retainedBytes).sum(),
        Inventories.fingerprintOf(queues),
        backlogs.copySeriesAndSumLag(tenant, queues),
        deadLetters,
        new TenantSummary.Unfinished(
            views.stream().filter(view -> view.pending() > 0).count(),
            queues.stream().mapToLong(Queue::leases).sum(),
            views.stream().mapToLong(QueueView::processing).sum()),
        hooks.wakeMicros(queues));
  }

  private static long bytesOf(List<Queue> queues) {
    return queues.stream().mapToLong(queue -> queue.charge.bytes()).sum();
  }

  /** Frees the memory of tenants that are not at work. It saves no {@link SavedQueue}. */
  public void unload(Collection<UUID> tenants) {
    var queues = new LinkedHashSet<Queue>();
    tenants.forEach(tenant -> queues.addAll(directory.poppedOf(tenant)));
    unload(tenants, queues);
  }

  public void unload(Collection<UUID> tenants, Set<Queue> queues) {
    commit.writeLaggingRows(queues);
    forget(queues);
    queues.forEach(directory::unload);
    tenants.forEach(directory.formerIds::unload);
  }

  public boolean hasQueues(UUID tenant) {
    return !directory.poppedOf(tenant).isEmpty();
  }

  /** Removes queues from every cache and schedule, and ends their leases without writing a row. */
  public void forget(Set<Queue> queues) {
    queues.forEach(queue -> queue.partitions.values().forEach(this::forget));
    cache.drop(queues);
    retention.drop(queues);
  }

  private void forget(Partition partition) {
    for (var cursor : partition.cursors()) {
      cursor.endSuspension();
      cursor.discard();
      if (!cursor.isFetching()) {
        reader.freeFetched(cursor);
      }
    }
    windows.freeWindow(partition);
  }

  /** From when the tenant's lagging groups have been idle too long for the metrics page. */
  long dormantMicros(UUID tenant) {
    return backlogs.lag(tenant).dormantAtMicros();
  }

  void dropMetrics(UUID tenant) {
    backlogs.dropCopies(tenant);
  }

  /** Ends a tenant's long polls, in all its groups (null), with an empty response. */
  void endLongPolls(UUID tenant) {
    parked.endEmpty(
        parked.all(directory.groupsOf(tenant, null)).stream()
            .filter(pop -> pop.tenant.equals(tenant) && pop.request.waitMs() > 0)
            .toList());
  }
}
