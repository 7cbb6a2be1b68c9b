package dev.queencell.broker.writer;

import dev.queencell.broker.engine.MessageTerms;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.store.Rows.GroupRow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;

/**
 * A consumer group on a queue: which partitions are ready for it, and who waits. Touched by its
 * queue's writer only.
 */
final class Group {
  final Queue queue;
  final long id;
  final String name;

  final long createdAtMicros;

  /** The group has a subscription: it reads new partitions from their beginning. */
  boolean registered;

  /** The subscription's mode: {@code new}, {@code all} or {@code timestamp}. */
  String mode;

  /** The subscription covers the messages since then; 0 for all. */
  long subscribedFromMicros;

  /** The group gets only the newest message of each partition. */
  boolean conflation;

  /**
   * Its cursors have been placed. They have not when they were deleted and its subscription stayed.
   */
  boolean seeded;

  /** The group's start offsets are being read or written; nothing is delivered meanwhile. */
  boolean seeding;

  /** When a pop last came or ended, and when an acknowledgement last came; 0: not in this term. */
  long lastPopMicros;

  long lastAckMicros;

  /** The group lags: its last pop got an old message, so pacing must not slow its consumers. */
  boolean behind;

  /** Numbers the seedings of this term, so that the read of an earlier one is ignored. */
  int seedings;

  /** Cursors with something to deliver, in order. An entry may have become stale. */
  final ArrayDeque<GroupCursor> ready = new ArrayDeque<>();

  /** Pops on the whole queue, in order of arrival. */
  final LinkedHashSet<PopWork> parked = new LinkedHashSet<>();

  /** Pops on one partition, by its name. */
  final Map<String, SequencedSet<PopWork>> pinned = new HashMap<>();

  /** Of the pinned pops, those that want an answer now. */
  final Map<String, Set<PopWork>> impatientPinned = new HashMap<>();

  /** The partitions whose pinned pops the next match must try. */
  private final Set<String> pinnedDue = new LinkedHashSet<>();

  /** Pops on the whole queue that want an answer now, and wait only for a read. */
  final Set<PopWork> impatient = new LinkedHashSet<>();

  /** Holds waiting pops for fuller batches. */
  final BatchLinger fill = new BatchLinger();

  final EmptyPolls polls = new EmptyPolls();

  /** Cursors whose next segments are being read. */
  int fetching;

  /** Open messages in all partitions, see {@link OpenBudget}. */
  int openMessages;

  /** Cursors that wait for room in the {@link OpenBudget}. */
  int starvedCursors;

  /** What the group's last pop has asked for; null before the term's first. */
  MessageTerms terms;

  /** The group defers no message before this time, since a seek is under way. */
  long defersFromMicros;

  Group(Queue queue, GroupRow row) {
    this.queue = queue;
    this.id = row.id();
    this.name = row.name();
    this.createdAtMicros = row.createdAtMicros();
    this.registered = row.registered();
    this.mode = row.mode();
    this.subscribedFromMicros = row.subscribedFromMicros();
    this.conflation = row.conflation();
    this.seeded = row.seeded();
  }

  GroupRow toRow() {
    return new GroupRow(
        id,
        queue.id,
        name,
        registered,
        mode,
        subscribedFromMicros,
        conflation,
        seeded,
        createdAtMicros);
  }

  /** Whether the group gets a cursor on each new partition. */
  boolean subscribes() {
    return registered && seeded;
  }

  /** The pops that wait in the group. */
  List<PopWork> waiting() {
    var all = new ArrayList<>(parked);
    pinned.values().forEach(all::addAll);
    return all;
  }

  /**
   * Sorts the ready list of an SQS FIFO queue, oldest message group first. The list is not stored,
   * so a load or a seeding fills it in no order.
   *
   * @param nextMicros by partition, the time of the next new message where it is not the oldest
   */
  void sortReady(Map<Long, Long> nextMicros) {
    if (queue.isFifo()) {
      var cursors = new ArrayList<>(ready);
      cursors.sort(
          Comparator.<GroupCursor>comparingLong(cursor -> oldestMicros(cursor, nextMicros))
              .thenComparingLong(cursor -> cursor.partition.id));
      ready.clear();
      ready.addAll(cursors);
    }
  }

  /** The time of a cursor's first open message; without one, of its next new message. */
  private static long oldestMicros(GroupCursor cursor, Map<Long, Long> nextMicros) {
    var partition = cursor.partition;
    long since = cursor.head().sinceMicros();
    return since == 0 ? nextMicros.getOrDefault(partition.id, partition.oldestAtMicros) : since;
  }

  boolean isQueueMode() {
    return name.equals(PopRequest.QUEUE_MODE);
  }

  boolean hasWaiting() {
    return !parked.isEmpty() || !pinned.isEmpty();
  }

  void park(PopWork pop) {
    if (pop.request.partition() == null) {
      parked.add(pop);
      if (!pop.waits) {
        impatient.add(pop);
      }
    } else {
      pinned.computeIfAbsent(pop.request.partition(), key -> new LinkedHashSet<>(2)).add(pop);
      pinnedDue.add(pop.request.partition());
      if (!pop.waits) {
        impatientPinned
            .computeIfAbsent(pop.request.partition(), _ -> new LinkedHashSet<>(2))
            .add(pop);
      }
    }
  }

  /** Marks a partition's pinned pops, if any, for the next match. */
  void markPinned(String partition) {
    if (pinned.containsKey(partition)) {
      pinnedDue.add(partition);
    }
  }

  /** Marks the pinned pops of all partitions for the next match. */
  void markAllPinned() {
    pinnedDue.addAll(pinned.keySet());
  }

  /** Returns and clears the partitions that are marked for the match. */
  List<String> takePinnedDue() {
    if (pinnedDue.isEmpty()) {
      return List.of();
    }
    var due = List.copyOf(pinnedDue);
    pinnedDue.clear();
    return due;
  }

  /** Removes a pop; true when the pop was waiting here. */
  boolean unpark(PopWork pop) {
    var partition = pop.request.partition();
    if (partition == null) {
      impatient.remove(pop);
      boolean waited = parked.remove(pop);
      if (parked.isEmpty()) {
        fill.end();
      }
      return waited;
    }
    impatientPinned.computeIfPresent(
        partition, (_, pops) -> pops.remove(pop) && pops.isEmpty() ? null : pops);
    var waiting = pinned.get(partition);
    boolean waited = waiting != null && waiting.remove(pop);
    if (waited && waiting.isEmpty()) {
      pinned.remove(partition);
      pinnedDue.remove(partition);
    }
    return waited;
  }
}
