package dev.queencell.broker.writer;

import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.storage.journal.MemoryStorage;
import dev.queencell.broker.writer.jobs.JobInvariants;
import dev.queencell.broker.writer.paging.Lap;
import dev.queencell.broker.writer.paging.PagedQueue;
import dev.queencell.broker.writer.paging.PartitionsInStorage;
import dev.queencell.broker.writer.pop.ParkedPop;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.RecountedCharge;
import dev.queencell.broker.writer.targets.TargetGroup;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** Asserts the invariants of the writer's in-memory state between two iterations of its loop. */
final class Invariants {
  private final Term term;
  private final WriterParts writer;
  private final Map<Long, Contents> storedPartitions = new HashMap<>();
  private final Map<List<Long>, CursorRow> storedCursors = new HashMap<>();
  private final Map<List<Long>, CursorRow> loggedCursors = new HashMap<>();
  private final Map<Long, Long> storedDeadLetters = new HashMap<>();
  private final Map<List<Long>, Map<Long, OpenRow>> storedOpen = new HashMap<>();
  private int openMessages;

  private Invariants(Term term, MemoryStorage storage) throws SQLException {
    this.term = term;
    this.writer = term.parts;
    var durable = storage.queues();
    var queueIds = writer.directory.queues().stream().mapToLong(queue -> queue.id).toArray();
    durable.partitions(queueIds, one -> storedPartitions.put(one.row().id(), one.contents()));
    var partitionIds = storedPartitions.keySet().stream().mapToLong(Long::longValue).toArray();
    storage.view().rolledForward(storedPartitions::put);
    durable.cursors(
        partitionIds,
        row -> storedCursors.put(List.of(row.partitionId(), row.groupId()), row),
        _ -> {},
        _ -> {});
    storage
        .view()
        .loggedCursors(row -> loggedCursors.put(List.of(row.partitionId(), row.groupId()), row));
    durable.openMessages(partitionIds, this::addOpen);
    if (!writer.checkpoints.rollsForward()) {
      for (var row : storage.view().loggedLeases()) {
        require(storedPartitions.containsKey(row.partitionId()), "only a loaded queue logs", row);
        require(
            writer.directory.groups().anyMatch(group -> group.id == row.groupId()),
            "a deleted group has no logged lease",
            row);
        addOpen(row);
      }
    }
    durable
        .deadLetterSums(queueIds)
        .forEach(sum ->
            storedDeadLetters.put(
                sum.partitionId() == 0 ? -sum.queueId() : sum.partitionId(), sum.count()));
  }

  private void addOpen(OpenRow row) {
    var ofCursor =
        storedOpen.computeIfAbsent(List.of(row.partitionId(), row.groupId()), _ -> new HashMap<>());
    require(ofCursor.put(row.offset(), row) == null, "a logged lease has no row", row);
  }

  /** Checks the memory in itself, and against what the next term would load. */
  static void check(Term term, MemoryStorage storage) throws SQLException {
    var invariants = new Invariants(term, storage);
    term.parts.directory.queues().forEach(invariants::check);
    invariants.checkCounts();
    invariants.checkLedger();
    storage
        .queues()
        .queues(
            term.tenants.leastRecentlyUsedFirst().stream().map(tenant -> tenant.id).toList(),
            (row, saved) -> require(saved == null, "a loaded queue has no saved state", row),
            _ -> {});
    storage.view().tenants(invariants::checkPresence);
    invariants.checkCursorsOfAbsent(storage);
  }

  /**
   * Checks each group's ready list against its flags. That holds also during a commit or a load.
   */
  static void checkReadyLists(WriterParts writer) {
    writer.directory.groups().forEach(Invariants::checkReadyList);
  }

  private static void checkReadyList(Group group) {
    var listed = new HashSet<GroupCursor>();
    for (var cursor : group.rotation.cursors()) {
      var partition = cursor.partition;
      require(listed.add(cursor), "a cursor is listed as ready at most once", partition);
      require(cursor.inReady() || partition.isDetached(), "a listed cursor is flagged", partition);
      require(
          !((Lap) group.rotation).isWaiting(cursor), "a listed cursor waits for no lap", partition);
    }
    for (var cursor : group.cursors()) {
      require(
          !cursor.inReady() || listed.contains(cursor),
          "a flagged cursor is listed",
          cursor.partition);
    }
  }

  /** Whether the log has a change of a cursor that its row lacks. */
  private boolean lags(CursorRow row) {
    var logged = loggedCursors.get(List.of(row.partitionId(), row.groupId()));
    return logged != null && logged.revision() == CursorRow.revisionAfter(row.revision());
  }

  /** A load reads no log, so only the row of a cursor in memory may lag. */
  private void checkCursorsOfAbsent(MemoryStorage storage) throws SQLException {
    if (writer.checkpoints.rollsForward() || loggedCursors.isEmpty()) {
      return;
    }
    var durable = storage.queues();
    var queues = new ArrayList<Long>();
    durable.queues(
        List.copyOf(term.tenants.summariesById().keySet()),
        (row, _) -> queues.add(row.id()),
        _ -> {});
    queues.removeIf(id -> term.queues.find(id) != null);
    var queueIds = queues.stream().mapToLong(Long::longValue).toArray();
    var groups = new HashSet<Long>();
    durable.groups(queueIds, row -> groups.add(row.id()));
    var partitions = new ArrayList<Long>();
    durable.partitions(queueIds, one -> partitions.add(one.row().id()));
    durable.cursors(
        partitions.stream().mapToLong(Long::longValue).toArray(),
        row ->
            require(
                !lags(row) || !groups.contains(row.groupId()),
                "an absent cursor is in its row",
                row),
        _ -> {},
        _ -> {});
  }

  private void checkPresence(UUID tenant, TenantSummary stored) {
    var summary = term.tenants.summary(tenant);
    if (summary != null
        && writer.residency.isInTransit(tenant)
        && writer.unloader.hasQueues(tenant)) {
      require(!stored.isKnown(), "a summary is stored once all queues have left", tenant);
      return;
    }
    require(
        (summary == null) != writer.directory.poppedOf(tenant).isEmpty(),
        "a stored tenant is absent or resident",
        tenant);
    require(
        stored.equals(summary == null ? TenantSummary.UNKNOWN : summary),
        "only an absent tenant has a stored summary, and that is the one in memory",
        tenant);
  }

  /** The ledger holds what the queues in memory and their leases cost, and nothing else. */
  private void checkLedger() {
    var queues = new HashSet<>(writer.directory.queues());
    writer.directory.groups().forEach(group -> queues.add(group.queue));
    long bytes = writer.leases.recountChargedBytes();
    for (var queue : queues) {
      require(queue.charge.bytes() == RecountedCharge.of(queue), "a charge adds up", queue.key);
      bytes += queue.charge.bytes();
      checkWindows(queue);
    }
    require(bytes == writer.accounting.use().used(), "the ledger adds up", bytes);
  }

  private static void checkWindows(Queue queue) {
    for (var group : queue.groups.values()) {
      require(
          ((Lap) group.rotation).windowSize()
              <= group.rotation.cursors().size() + group.cursorsAtOpenLimit(),
          "a lap's window holds only cursors that are in line",
          group.name);
    }
  }

  /** Whether a replay waits for memory, or for paged-out messages to fall due. */
  private static boolean isReplayLimited(Group group, long nowMicros) {
    var paged = PagedQueue.of(group.queue);
    return !PartitionsInStorage.admitsPage(group.queue)
        || (!paged.hasReadyBacklog(group)
            && paged.hasDelayedBacklog(group)
            && PartitionsInStorage.dueMicros(group.queue) >= nowMicros);
  }

  /** Checks a writer that has no work, no read under way and no alarm that is due. */
  static void checkAtRest(WriterParts writer) {
    for (var pop : writer.parkedPops()) {
      var group = ParkedPop.groupOf(pop);
      if (group == null || pop.isOver() || writer.parked.awaitsCapacity(pop)) {
        continue;
      }
      if (pop.request.limits().isForTarget()
          && TargetGroup.slots(group.queue, writer.clock.now()) == 0) {
        continue;
      }
      if (group.cursorsAtOpenLimit() > 0 && group.rotation.hasMore()) {
        // A lap goes no further while its window waits for the limit of open messages.
        continue;
      }
      var named = pop.request.partition();
      require(
          named != null
              || group.rotation.size() > 0
              || group.queue.options().paused().pops()
              || PagedQueue.of(group.queue).isReading()
              || group.isSeeding()
              || group.queue.pagedOut().isCounting()
              || isReplayLimited(group, writer.clock.now())
              || group.queue.pagedOut().totals().backlogOf(group).messages() == 0,
          "no pop waits beside a paged-out backlog",
          group.name);
      for (var partition : group.queue.partitions.values()) {
        var cursor = partition.cursor(group);
        boolean wanted =
            named == null
                ? partition.queue.options().minPopWaitTime() == 0
                : named.equals(partition.name);
        require(
            !wanted || !(cursor == null ? isOffered(group, partition) : isReady(cursor)),
            "no pop waits beside a ready partition",
            partition);
      }
    }
  }

  private static boolean isUnread(Group group, Partition partition) {
    return group.subscribes()
        && partition.cursor(group) == null
        && partition.firstOffset() < partition.nextOffset();
  }

  private static boolean isOffered(Group group, Partition partition) {
    return isUnread(group, partition)
        && !group.isSeeding()
        && !group.queue.options().paused().pops();
  }

  /** A group without a cursor on a partition has no row there, and will find its messages. */
  private void checkUnread(Group group) {
    var unread =
        group.queue.partitions.values().stream().filter(one -> isUnread(group, one)).toList();
    require(
        unread.size() == group.unreadPartitions(),
        "a group's unread partitions add up",
        group.name);
    require(
        unread.isEmpty() ? group.firstUnread() == null : unread.contains(group.firstUnread()),
        "a group knows an unread partition",
        group.name);
    for (var partition : group.queue.partitions.values()) {
      require(
          partition.cursor(group) != null
              || !storedCursors.containsKey(List.of(partition.id, group.id)),
          "a stored cursor is in memory",
          partition);
    }
  }

  private void check(Queue queue) {
    require(
        queue.activity.withWork() - queue.pagedOut().withWork()
            == queue.partitions.values().stream()
                .filter(one -> queue.activity.hasWork(one) && !one.isFinished())
                .count(),
        "the partitions with work add up, and none of them is finished",
        queue.key);
    long deadLetters = storedDeadLetters.getOrDefault(-queue.id, 0L);
    for (var partition : queue.partitions.values()) {
      check(partition);
      deadLetters += partition.deadLetters();
    }
    require(deadLetters == queue.deadLetters.get(), "a queue's dead letters add up", queue.key);
    for (var group : queue.groups.values()) {
      checkUnread(group);
      int fetching = group.isSeeding() ? 1 : 0;
      int open = 0;
      int offloaded = 0;
      require(
          Set.copyOf(group.cursors())
              .equals(
                  queue.partitions.values().stream()
                      .map(partition -> partition.cursor(group))
                      .filter(Objects::nonNull)
                      .collect(Collectors.toSet())),
          "a group lists its cursors",
          group.name);
      for (var partition : queue.partitions.values()) {
        var cursor = partition.cursor(group);
        fetching += cursor != null && cursor.isFetching() ? 1 : 0;
        open += JobInvariants.inMemory(cursor);
        offloaded += JobInvariants.offloadedRedeliveries(cursor);
      }
      require(
          open + offloaded == group.openMessages(), "a group's open messages add up", group.name);
      openMessages += open;
      require(
          fetching == group.readsUnderWay(), "a group counts the reads of its cursors", group.name);
    }
  }

  private void check(Partition partition) {
    require(partition.open() == null, "no segment stays open", partition);
    require(partition.firstOffset() <= partition.nextOffset(), "offsets are in order", partition);
    require(
        partition.isFilled() == (partition.firstOffset() < partition.nextOffset()),
        "a partition with messages is listed as filled",
        partition);
    require(
        partition.hasSubscriberWithoutCursor()
            == partition.queue.groups.values().stream()
                .anyMatch(group -> group.subscribes() && partition.cursor(group) == null),
        "a partition knows of the groups without a cursor",
        partition);
    var stored = storedPartitions.get(partition.id);
    require(
        stored != null
            && stored.firstOffset() == partition.firstOffset()
            && stored.nextOffset() == partition.nextOffset(),
        "a partition's offsets are durable",
        partition);
    require(
        stored.segments() == partition.segmentCount()
            && stored.bytes() == partition.contents().bytes(),
        "a partition's segments and bytes add up",
        partition);
    require(
        partition.deadLetters() == storedDeadLetters.getOrDefault(partition.id, 0L),
        "a partition's dead letters are durable",
        partition);
    for (var cursor : partition.cursors()) {
      check(cursor, partition);
      var rows = storedOpen.getOrDefault(List.of(partition.id, cursor.group.id), Map.of());
      JobInvariants.check(cursor, rows, writer.leases, writer.commit.nowMicros());
    }
  }

  private void check(GroupCursor cursor, Partition partition) {
    var row = cursor.toRow();
    require(row.committed() < partition.nextOffset(), "a cursor is below the next offset", row);
    require(row.leaseEnd() < partition.nextOffset(), "a lease ends below the next offset", row);
    require(
        row.leaseUntilMicros() == 0 || row.leaseEnd() > row.committed(),
        "a lease holds something",
        row);
    require(
        cursor.inReady() || ((Lap) cursor.group.rotation).isWaiting(cursor) || !isReady(cursor),
        "a ready partition is listed as ready",
        partition);
    require(!cursor.isDirty(), "no change of a cursor waits for a later commit", row);
    var stored = storedCursors.get(List.of(partition.id, cursor.group.id));
    require(row.revision() == (stored == null ? 0 : stored.revision()), "revisions agree", row);
    if (lags(row)) {
      stored = loggedCursors.get(List.of(partition.id, cursor.group.id));
    }
    require(stored == null || stored.committed() == row.committed(), "a cursor is durable", row);
    if (row.leaseUntilMicros() > 0 && !partition.queue.options().relaxesLeases()) {
      require(
          stored != null
              && stored.leaseHigh() == row.leaseHigh()
              && stored.leaseLow() == row.leaseLow()
              && stored.leaseEnd() == row.leaseEnd(),
          "a span has one lease, in memory and in the database",
          row);
    }
  }

  private static boolean isReady(GroupCursor cursor) {
    return cursor.isReady();
  }

  private void checkCounts() {
    require(openMessages == writer.budget.use().used(), "open messages add up", openMessages);
    long parked = term.counters.parked.sum();
    require(parked == writer.parkedPops().size(), "parked pops add up", parked);
    long partitions =
        writer.directory.queues().stream().mapToLong(queue -> queue.partitions.size()).sum();
    require(
        partitions == storedPartitions.size(),
        "a partition is in memory unless it is paged out",
        partitions);
    require(partitions == writer.directory.partitionCount(), "partitions add up", partitions);
    require(
        writer.cache.bytesAtCommit.get() >= 0 && writer.inbox.bytes() >= 0,
        "no budget is overpaid",
        writer.cache.bytesAtCommit.get());
    require(
        !writer.inbox.isEmpty() || writer.inbox.bytes() == 0, "an empty inbox holds no bytes", "");
  }

  private static void require(boolean holds, String invariant, Object subject) {
    if (!holds) {
      var where =
          subject instanceof Partition p ? p.queue.key + " " + p.name : Objects.toString(subject);
      throw new AssertionError("broken invariant: " + invariant + ", at " + where);
    }
  }
}
