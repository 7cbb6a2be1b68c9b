package dev.queencell.broker.writer.residency;

import static dev.queencell.broker.writer.queue.QueueCharge.GROUP_BYTES;
import static dev.queencell.broker.writer.queue.QueueCharge.OPEN_MESSAGE_BYTES;
import static dev.queencell.broker.writer.queue.QueueCharge.PARTITION_BYTES;
import static dev.queencell.broker.writer.queue.QueueCharge.QUEUE_BYTES;
import static dev.queencell.broker.writer.queue.QueueCharge.SPAN_CURSOR_BYTES;

import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.SqsCommands;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.PagingRow;
import dev.queencell.broker.storage.Rows.QueueRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.RetryRow;
import dev.queencell.broker.storage.journal.StoredQueues;
import dev.queencell.broker.storage.journal.StoredQueues.DeadLetterSum;
import dev.queencell.broker.storage.journal.StoredQueues.StoredPartition;
import dev.queencell.broker.writer.jobs.DeferredSummary;
import dev.queencell.broker.writer.queue.FormerIds;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The database rows that a load needs for some tenants; the constructor reads them, off the
 * writer's thread. It stops as soon as their estimated heap exceeds a limit, so that a large tenant
 * can't exhaust the heap. The {@code _BYTES} constants estimate the object that a row becomes.
 */
public final class TenantRows {
  /** Most uncompleted messages without a lease get no object: only their rows count, briefly. */
  private static final int OPEN_ROW_BYTES = 160;

  // These may be millions, so the loader takes each row out as it makes the object.
  final ArrayDeque<QueueRow> queues = new ArrayDeque<>();
  final ArrayDeque<GroupRow> groups = new ArrayDeque<>();
  final ArrayDeque<StoredPartition> partitions = new ArrayDeque<>();
  final ArrayDeque<CursorRow> cursors = new ArrayDeque<>();
  final ArrayDeque<OpenRow> openMessages = new ArrayDeque<>();

  final ArrayDeque<PagingRow> paging = new ArrayDeque<>(); // Totals of partitions not loaded.
  final List<RateRow> rates = new ArrayList<>(); // The cursors' logs for rate limits.
  final List<RetryRow> retries = new ArrayList<>(); // Retry states of leased ranges.
  final List<DeadLetterSum> deadLetters = new ArrayList<>();

  /** For each cursor, totals of the open messages that wait only in their rows. */
  final Map<CursorId, DeferredSummary> deferred = new LinkedHashMap<>();

  /** By partition of a FIFO queue, the time of the next new message where it is not the oldest. */
  final Map<Long, Long> nextMicros = new HashMap<>();

  /** For each tenant, the ids that its partitions had before a move; null without any. */
  final Map<UUID, FormerIds.Table> formerIds = new HashMap<>();

  final Map<Long, SavedQueue> saved = new LinkedHashMap<>(); // By queue; only known formats.

  final List<Long> savedIds = new ArrayList<>(); // Queues with a saved state of any format.
  private long bytesLeft;
  private long openRowsLeft;

  record CursorId(long partitionId, long groupId) {}

  /** Aborts the read of tenants whose queues would take more heap than the load allows. */
  static final class TooLargeException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    TooLargeException() {
      super("the heap has no free capacity for the queues");
    }
  }

  /** Throws {@link TooLargeException} beyond either bound: heap, or rows of open messages. */
  TenantRows(StoredQueues stored, List<UUID> tenants, long bytesMax, long openRowsMax)
      throws SQLException {
    openRowsLeft = openRowsMax;
    bytesLeft = bytesMax;
    stored.queues(tenants, this::addQueue, paging::add);
    var queueIds = queues.stream().mapToLong(QueueRow::id).toArray();
    stored.groups(queueIds, row -> groups.add(counted(row, GROUP_BYTES + row.name().length())));
    stored.partitions(
        queueIds, one -> partitions.add(counted(one, PARTITION_BYTES + one.row().name().length())));
    sortPartitions();
    deadLetters.addAll(stored.deadLetterSums(queueIds));
    tenants.forEach(tenant -> formerIds.put(tenant, null));
    stored.formerIds(tenants, row -> addFormerId(counted(row, FormerIds.Table.ID_BYTES)));
    if (!groups.isEmpty()) {
      readCursors(stored);
      readNextTimes(stored);
    }
  }

  private void addQueue(QueueRow row, byte[] state) {
    queues.add(counted(row, QUEUE_BYTES + row.optionsJson().length()));
    if (state != null) {
      savedIds.add(row.id());
      saved.computeIfAbsent(row.id(), id -> SavedQueue.open(id, counted(state, state.length)));
    }
  }

  /** Orders the partitions as saved, and the rest by id: pops first visit them as built. */
  private void sortPartitions() {
    var byId =
        partitions.stream()
            .sorted(Comparator.comparingLong(one -> one.row().id()))
            .toArray(StoredPartition[]::new);
    var ids = Stream.of(byId).mapToLong(one -> one.row().id()).toArray();
    partitions.clear();
    for (var queue : saved.values()) {
      for (long id : queue.filledOrder()) {
        int at = Arrays.binarySearch(ids, id);
        if (at >= 0) {
          partitions.add(byId[at]);
          byId[at] = null;
        }
      }
    }
    Stream.of(byId).filter(Objects::nonNull).forEach(partitions::add);
  }

  private <T> T counted(T row, int bytes) {
    bytesLeft -= bytes;
    if (bytesLeft < 0) {
      throw new TooLargeException();
    }
    return row;
  }

  private void addFormerId(StoredQueues.FormerId row) {
    formerIds
        .computeIfAbsent(row.tenant(), _ -> new FormerIds.Table())
        .add(PartitionId.of(row.formerId()), PartitionId.of(row.partitionId()));
  }

  private void readCursors(StoredQueues stored) throws SQLException {
    var popped = groups.stream().map(GroupRow::queueId).collect(Collectors.toSet());
    stored.cursors(
        partitions.stream()
            .filter(one -> popped.contains(one.row().queueId()))
            .mapToLong(one -> one.row().id())
            .toArray(),
        row -> cursors.add(counted(row, SPAN_CURSOR_BYTES)),
        row -> rates.add(counted(row, row.log().length)),
        retries::add);
    var unsaved = // A SavedQueue has the open messages of the other groups.
        groups.stream()
            .filter(row -> !saved.containsKey(row.queueId()))
            .map(GroupRow::id)
            .collect(Collectors.toSet());
    // Only a cursor that has ever handed out an offset (leaseEnd >= 0) can have open messages.
    var withOpenMessages =
        cursors.stream()
            .filter(row -> row.leaseEnd() >= 0 && unsaved.contains(row.groupId()))
            .mapToLong(CursorRow::partitionId)
            .toArray();
    if (withOpenMessages.length > 0) {
      stored.openMessages(withOpenMessages, this::addOpen);
    }
  }

  private void addOpen(OpenRow row) {
    if (--openRowsLeft < 0) {
      throw new TooLargeException();
    }
    if (row.deferred()) {
      var cursor = new CursorId(row.partitionId(), row.groupId());
      deferred.computeIfAbsent(cursor, _ -> new DeferredSummary()).add(row);
    } else {
      openMessages.add(counted(row, row.leased() ? OPEN_MESSAGE_BYTES : OPEN_ROW_BYTES));
    }
  }

  /** Deleted messages stay in a FIFO partition, and must not decide its place in the ready list. */
  private void readNextTimes(StoredQueues stored) throws SQLException {
    var fifo =
        queues.stream()
            .filter(row -> SqsCommands.isFifo(row.name()) && !saved.containsKey(row.id()))
            .map(QueueRow::id)
            .collect(Collectors.toSet());
    var sqsGroups =
        groups.stream()
            .filter(row -> fifo.contains(row.queueId()) && row.name().equals(PopRequest.QUEUE_MODE))
            .map(GroupRow::id)
            .collect(Collectors.toSet());
    var firstUndelivered = new HashMap<Long, Long>();
    for (var row : cursors) {
      if (sqsGroups.contains(row.groupId())) {
        firstUndelivered.put(row.partitionId(), Math.max(row.committed(), row.leaseEnd()) + 1);
      }
    }
    if (!firstUndelivered.isEmpty()) {
      for (var one : partitions) {
        var contents = one.contents();
        firstUndelivered.computeIfPresent(
            one.row().id(),
            (_, next) ->
                next > contents.firstOffset() && next < contents.nextOffset() ? next : null);
      }
      nextMicros.putAll(stored.messageTimes(firstUndelivered));
    }
  }
}
