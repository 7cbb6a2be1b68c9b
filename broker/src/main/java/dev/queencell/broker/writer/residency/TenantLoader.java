package dev.queencell.broker.writer.residency;

import dev.queencell.broker.journal.StoredQueues;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Rows.GroupRow;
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
 * writer serves other tenants. Nothing may act on a half-built tenant. So the objects are created
 * first, without any wakeup. One step then restores all leases and uncompleted messages with their
 * deadlines. Later steps offer the remaining partitions to pops, and schedule all for retention. A
 * live lease stays with its holder for its remaining time, and one that has ended meanwhile expires
 * now.
 */
public final class TenantLoader {
  private final QueueDirectory directory;
  private final PagedQueues paged;
  private final Cursors cursors;
  private final Subscriptions subscriptions;
  private final RetentionSchedule retention;
  private final WriterClock clock;
  private final TenantRows rows;

  private final Map<Long, Queue> queues = new HashMap<>();
  private final Map<Long, Group> groups = new HashMap<>();
  private final Map<Long, Partition> partitions = new HashMap<>();

  // What is left for the later steps.
  private final ArrayDeque<CursorRow> leased = new ArrayDeque<>();
  private final ArrayDeque<Partition> unwatched = new ArrayDeque<>();
  private final ArrayDeque<SavedQueue> saved;

  /** Whether all stored state is in memory, and its wakeups are set. */
  boolean isRestored;

  private int stepRowsLeft;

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
        drain(rows.queues, row -> queues.put(row.id(), directory.load(row)))
            && drain(rows.groups, this::addGroup)
            && drain(rows.paging, row -> paged.load(directory, queues.get(row.queueId()), row))
            && drain(rows.partitions, this::addPartition)
            && drain(rows.cursors, this::addCursor)
            && restoreSavedEntries();
    if (isBuilt && !isRestored) {
      isRestored = true;
      restore();
    }
    if (!isBuilt || !drain(unwatched, this::watch)) {
      return false;
    }
    queues.values().forEach(queue -> queue.activity.loaded());
    groups.values().stream()
        .filter(Group::isSeedingInterrupted)
        .forEach(group -> subscriptions.seed(group, false));
    groups.values().stream()
        .filter(group -> group.isQueueMode() && !rows.saved.containsKey(group.queue.id))
        .forEach(group -> group.rotation.sort(rows.nextMicros));
    return true;
  }

  /** Takes as many as the step allows; true when none is left. */
  private <T> boolean drain(ArrayDeque<T> left, Consumer<T> each) {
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

  private void restore() {

    for (var row : leased) {
      cursor(row.partitionId(), row.groupId()).stored().load(row);
    }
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
    // A tenant without queues does not become resident, and so would never be unloaded.
    rows.formerIds.forEach(
        (tenant, ids) ->
            directory.formerIds.load(tenant, directory.poppedOf(tenant).isEmpty() ? null : ids));
    queues.values().forEach(retention::followGrace);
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
    new DueTimes(partition).load(stored.lastDueMicros());
    directory.add(partition);
    queue.activity.load(partition, stored.idleOffset());
    partitions.put(partition.id, partition);
    stepRowsLeft -= queue.filled.subscribers().size();
    unwatched.add(partition);
  }

  private void addDeadLetters(StoredQueues.DeadLetterSum sum) {
    var queue = queues.get(sum.queueId());
    if (queue != null && !queue.awaited()) {
      directory.addDeadLetterBytes(queue, sum.bytes());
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
    cursor.stored().builtFrom(row);
    if (row.leaseUntilMicros() != 0) {
      leased.add(row);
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

  private void withStored(long partitionId, long groupId, Consumer<StoredCursor> action) {
    var cursor = cursor(partitionId, groupId);
    if (cursor != null) {
      action.accept(cursor.stored());
    }
  }

  private void watch(Partition partition) {
    // In a crowded queue, watching the first partition lets retention delete the empty ones.
    if (directory.isThere(partition)) {
      boolean isSaved = rows.saved.containsKey(partition.queue.id);
      if (!isSaved && partition.isReadByName()) {
        // No row has the time of its last pop.
        partition.usedAt(clock.now());
      }
      retention.watchLoaded(partition);
      partition.queue.activity.follow(partition);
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
