package dev.queencell.broker.writer.residency;

import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.broker.storage.journal.StoredQueues;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.delivery.Subscriptions;
import dev.queencell.broker.writer.paging.PagedQueues;
import dev.queencell.broker.writer.queue.DueTimes;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.StoredCursor;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Builds the in-memory queues of some tenants from their database rows, in steps between which the
 * writer serves other tenants. Nothing may act on a half-built tenant, so there are three stages:
 *
 * <ol>
 *   <li>The objects are created, without any wakeup.
 *   <li>One step restores all leases and open messages with their deadlines. A live lease stays
 *       with its holder for its remaining time, and one that has ended meanwhile expires now.
 *   <li>Each partition is <em>activated</em>: offered to pops, and scheduled for retention.
 * </ol>
 */
public final class TenantLoader {
  private final QueueDirectory directory;
  private final PagedQueues paged; // Keeps the totals of partitions that stay on disk.
  private final Cursors cursors;
  private final Subscriptions subscriptions;
  private final RetentionSchedule retention;
  private final WriterClock clock;
  private final TenantRows rows;

  private final Map<Long, Queue> queues = new HashMap<>();
  private final Map<Long, Group> groups = new HashMap<>();
  private final Map<Long, Partition> partitions = new HashMap<>();

  private final ArrayDeque<CursorRow> leased = new ArrayDeque<>(); // Left for stage 2.
  private final ArrayDeque<Partition> inactive = new ArrayDeque<>(); // Left for stage 3.
  private final ArrayDeque<SavedQueue> saved; // Those with entries left, in stage 1.

  boolean isRestored; // Stage 2 is over: all stored state is in memory, with its wakeups.

  private int stepRowsLeft; // The work that this step may still do, counted in rows.

  public TenantLoader(
      QueueDirectory directory,
      PagedQueues paged,
      Cursors cursors,
      Subscriptions subscriptions,
      RetentionSchedule retention,
      WriterClock clock,
      TenantRows rows) {
    this.directory = directory;
    this.paged = paged;
    this.cursors = cursors;
    this.subscriptions = subscriptions;
    this.retention = retention;
    this.clock = clock;
    this.rows = rows;
    saved = new ArrayDeque<>(rows.saved.values());
  }

  /** Builds about {@code rowsMax} rows; true once the tenants are complete. */
  boolean step(int rowsMax) {
    stepRowsLeft = rowsMax;
    boolean isBuilt =
        takeSome(rows.queues, row -> queues.put(row.id(), directory.load(row)))
            && takeSome(rows.groups, this::addGroup)
            && takeSome(rows.paging, row -> paged.load(directory, queues.get(row.queueId()), row))
            && takeSome(rows.partitions, this::addPartition)
            && takeSome(rows.cursors, this::addCursor)
            && restoreSavedEntries();
    if (isBuilt && !isRestored) {
      isRestored = true;
      restoreWithWakeups();
    }
    if (!isBuilt || !takeSome(inactive, this::activate)) {
      return false;
    }
    queues.values().forEach(queue -> queue.activity.loaded());
    groups.values().stream()
        .filter(Group::isSeedingInterrupted)
        .forEach(group -> subscriptions.seed(group, /* isNew= */ false));
    groups.values().stream()
        .filter(group -> group.isQueueMode() && !rows.saved.containsKey(group.queue.id))
        .forEach(group -> group.rotation.sortIfFifo(rows.nextMicros));
    return true;
  }

  /** Takes as many as the step allows; true when none is left. */
  private <T> boolean takeSome(ArrayDeque<T> left, Consumer<T> each) {
    for (; stepRowsLeft > 0 && !left.isEmpty(); stepRowsLeft--) {
      each.accept(left.remove());
    }
    return left.isEmpty();
  }

  private boolean restoreSavedEntries() {
    for (; stepRowsLeft > 0 && !saved.isEmpty(); stepRowsLeft--) {
      if (!saved.element().restoreNext(queues.get(saved.element().queueId()), groups, cursors)) {
        saved.remove();
      }
    }
    return saved.isEmpty();
  }

  private void restoreWithWakeups() {
    leased.forEach(row -> cursor(row.partitionId(), row.groupId()).stored().load(row));
    while (!rows.openMessages.isEmpty()) {
      var row = rows.openMessages.remove();
      withStored(row.partitionId(), row.groupId(), stored -> stored.load(row, clock.now()));
    }
    rows.deferred.forEach((id, stored) -> stored.restoreTo(cursor(id.partitionId(), id.groupId())));
    for (var row : rows.retries) {
      withStored(row.partitionId(), row.groupId(), stored -> stored.load(row));
    }
    for (var row : rows.rates) {
      withStored(row.partitionId(), row.groupId(), stored -> stored.load(row, clock.now()));
    }
    rows.saved.forEach((id, state) -> state.restoreCursors(queues.get(id), groups));
    rows.deadLetters.forEach(this::addDeadLetters);
    // Partition ids from before a move. A tenant without queues keeps none: it is never unloaded.
    rows.formerIds.forEach((tenant, ids) ->
        directory.formerIds.load(tenant, directory.poppedOf(tenant).isEmpty() ? null : ids));
    queues.values().forEach(retention::beginOrEndGrace);
  }

  private void addGroup(GroupRow row) {
    var queue = queues.get(row.queueId());
    if (queue != null) {
      groups.put(row.id(), directory.add(queue, row));
    }
  }

  private void addPartition(StoredQueues.StoredPartition stored) {
    var row = stored.row();
    var queue = queues.get(row.queueId());
    if (queue == null || queue.awaited()) {
      return;
    }
    var partition = new Partition(queue, row, stored.contents());
    new DueTimes(partition).loadLastDue(stored.lastDueMicros());
    directory.add(partition);
    queue.activity.load(partition, stored.idleOffset());
    partitions.put(partition.id, partition);
    stepRowsLeft -= queue.filled.subscribers().size();
    inactive.add(partition);
  }

  private void addDeadLetters(StoredQueues.DeadLetterSum sum) {
    var queue = queues.get(sum.queueId());
    if (queue != null && !queue.awaited()) {
      directory.addDeadLetterBytes(queue, sum.bytes());
      // Partition 0 stands for all paged-out ones. The others add to the queue's count below.
      queue.deadLetters.addAndGet(
          sum.partitionId() == 0 && queue.pagedOut().count() > 0 ? sum.count() : 0);
    }
    var partition = partitions.get(sum.partitionId());
    if (partition != null) {
      partition.addDeadLetters(sum.count());
    }
  }

  private void addCursor(CursorRow row) {
    var group = groups.get(row.groupId());
    var partition = partitions.get(row.partitionId());
    if (group == null || partition == null) {
      return;
    }
    var cursor = cursors.add(group, partition, row.committed());
    cursor.stored().takeRevision(row);
    if (row.leaseUntilMicros() != 0) {
      leased.add(row); // Loading a lease sets a wakeup.
    } else {
      cursor.stored().load(row);
    }
  }

  /** Null for a cursor whose group or partition is deleted. */
  private GroupCursor cursor(long partitionId, long groupId) {
    var group = groups.get(groupId);
    var partition = partitions.get(partitionId);
    return group == null || partition == null ? null : partition.cursor(group);
  }

  /** Passes on the part of a cursor that reads and writes its rows, unless the cursor is gone. */
  private void withStored(long partitionId, long groupId, Consumer<StoredCursor> action) {
    var cursor = cursor(partitionId, groupId);
    if (cursor != null) {
      action.accept(cursor.stored());
    }
  }

  private void activate(Partition partition) {
    // It may be gone: in a crowded queue, activating one lets retention delete the empty ones.
    if (directory.isInMemory(partition)) {
      boolean isSaved = rows.saved.containsKey(partition.queue.id);
      if (!isSaved && partition.isReadByName()) {
        partition.countCleanupFrom(clock.now()); // Only a SavedQueue has the time of its last pop.
      }
      retention.scheduleLoaded(partition);
      partition.queue.activity.recheckWork(partition);
      for (var group : partition.queue.filled.subscribers()) {
        stepRowsLeft--;
        if (!isSaved) {
          cursors.addIfNeeded(group, partition);
        }
      }
      for (var cursor : partition.cursors()) {
        cursor.stored().loaded(isSaved);
      }
    }
  }
}
