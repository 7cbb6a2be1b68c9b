package dev.queencell.broker.writer.state;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** The sums of some paged-out partitions: what they store, and what is still to be completed. */
public final class PagedSums {
  /**
   * The open messages of a backlog, which are all deferred.
   *
   * @param waiting those that were not due when their partition was paged out
   * @param waitingPartitions the partitions whose whole backlog waits
   * @param bytes of a group's rows; 0 in the backlog of a queue
   */
  public record Open(long messages, long waiting, long waitingPartitions, long bytes) {
    static final Open NONE = new Open(0, 0, 0, 0);

    Open plus(Open more, int sign) {
      if (more.messages == 0) {
        return this;
      }
      return messages + sign * more.messages <= 0
          ? NONE
          : new Open(
              messages + sign * more.messages,
              Math.max(0, waiting + sign * more.waiting),
              Math.max(0, waitingPartitions + sign * more.waitingPartitions),
              Math.max(0, bytes + sign * more.bytes));
    }

    void save(StateOutput out) {
      out.number(messages).number(waiting).number(waitingPartitions).number(bytes);
    }

    static Open restore(StateInput in) {
      return new Open(in.number(), in.number(), in.number(), in.number());
    }
  }

  /**
   * Partitions with their messages.
   *
   * @param filled the partitions that have some of those messages
   * @param bytes as they count towards the storage quota
   */
  public record Tally(
      long partitions, long filled, long messages, long segments, long bytes, Open open) {
    static final Tally NONE = new Tally(0, 0, 0, 0, 0);

    Tally(long partitions, long filled, long messages, long segments, long bytes) {
      this(partitions, filled, messages, segments, bytes, Open.NONE);
    }

    /** The messages of a backlog that don't wait. */
    public long ready() {
      return Math.max(0, messages - open.waiting);
    }

    public long readyPartitions() {
      return Math.max(0, partitions - open.waitingPartitions);
    }

    /** During a recount, more may be subtracted from a backlog than was added. */
    Tally plus(Tally more, int sign) {
      return new Tally(
          Math.max(0, partitions + sign * more.partitions),
          Math.max(0, filled + sign * more.filled),
          Math.max(0, messages + sign * more.messages),
          Math.max(0, segments + sign * more.segments),
          Math.max(0, bytes + sign * more.bytes),
          open.plus(more.open, sign));
    }

    /** The backlog of a reader that has completed none of the messages. */
    Tally unread() {
      return new Tally(filled, filled, messages, 0, bytes);
    }

    Tally max(Tally other) {
      return other.messages > messages ? other : this;
    }

    Tally withBytes(long other) {
      return new Tally(partitions, filled, messages, segments, other, open);
    }

    Tally with(Open other) {
      return new Tally(partitions, filled, messages, segments, bytes, other);
    }

    void save(StateOutput out) {
      out.number(partitions).number(filled).number(messages).number(segments).number(bytes);
    }

    static Tally restore(StateInput in) {
      return new Tally(in.number(), in.number(), in.number(), in.number(), in.number());
    }
  }

  Tally stored = Tally.NONE;

  /** Of each partition's slowest group; all messages where no group reads. */
  Tally backlog = Tally.NONE;

  /** The bytes of these tallies are not kept up to date. */
  final Map<Group, Tally> readByGroup = new HashMap<>();

  final Map<Group, Tally> backlogByGroup = new HashMap<>();

  /**
   * The partitions with rows of deferred messages, and the bytes of these rows. It counts only the
   * messages whose segments are gone, and as filled only the partitions without any segment.
   */
  Tally deferred = Tally.NONE;

  /** The part of {@link #deferred} in the partitions that a group reads. */
  final Map<Group, Tally> deferredReadByGroup = new HashMap<>();

  /** The bytes of {@link #deferred} in rows that are known to await only their deletion. */
  long endedBytes;

  /** What the deferred messages count towards the storage quota. */
  long deferredBytes() {
    return Math.max(0, deferred.bytes - endedBytes);
  }

  /** Notes that all deferred messages of a group have ended. */
  void endDeferred(Group group) {
    endedBytes += backlogOf(group).open.bytes;
    backlogByGroup.computeIfPresent(group, (_, tally) -> tally.with(Open.NONE));
  }

  /** The messages that are stored only as the copies of deferred messages. */
  public long outliving() {
    return deferred.messages;
  }

  /** The stored messages, in segments or as copies. */
  public long retained() {
    return stored.messages + outliving();
  }

  Tally deferredReadBy(Group group) {
    return deferredReadByGroup.getOrDefault(group, Tally.NONE);
  }

  /** Notes that a group reads all partitions. */
  void readAll(Group group) {
    readByGroup.put(group, stored);
    deferredReadByGroup.put(group, deferred);
  }

  public Tally stored() {
    return stored;
  }

  public Tally backlog() {
    return backlog;
  }

  /** The partitions that a group reads; none for null. */
  public Tally readBy(Group group) {
    return readByGroup.getOrDefault(group, Tally.NONE);
  }

  public Tally backlogOf(Group group) {
    return backlogByGroup.getOrDefault(group, Tally.NONE);
  }

  /** A group's backlog, with all messages of the partitions that the group does not read. */
  public Tally depthOf(Group group) {
    var unreadCopies = deferred.plus(deferredReadBy(group), -1);
    return stored.plus(readBy(group), -1).plus(unreadCopies, 1).unread().plus(backlogOf(group), 1);
  }

  /** Adds (1) or subtracts (-1) a partition. */
  void count(Partition partition, int sign) {
    long messages = partition.nextOffset - partition.firstOffset;
    var own =
        new Tally(
            1, Long.signum(messages), messages, partition.segmentCount, partition.storedBytes());
    stored = stored.plus(own, sign);
    var totals = partition.deferredTotals();
    var copies =
        totals.rows() == 0
            ? Tally.NONE
            : new Tally(1, messages == 0 ? 1 : 0, totals.outliving(), 0, totals.bytes());
    deferred = deferred.plus(copies, sign);
    endedBytes = Math.max(0, endedBytes - (totals.bytes() - partition.deferredBytes()));
    backlog =
        backlog.plus(
            backlogIn(
                partition, partition.pending(), partition.openCount(), partition.waiting(), 0),
            sign);
    for (var group : partition.queue.groups.values()) {
      var cursor = partition.cursor(group);
      if (group.subscribes() || cursor != null) {
        var ofGroup =
            cursor == null
                ? backlogIn(partition, messages, 0, 0, 0)
                : backlogIn(
                    partition,
                    cursor.pending(),
                    cursor.openCount(),
                    cursor.waitingCount(),
                    cursor.deferredBytes());
        readByGroup.put(group, readBy(group).plus(own, sign));
        backlogByGroup.put(group, backlogOf(group).plus(ofGroup, sign));
        if (totals.rows() > 0) {
          deferredReadByGroup.put(group, deferredReadBy(group).plus(copies, sign));
        }
      }
    }
  }

  private static Tally backlogIn(
      Partition partition, long pending, long open, long waiting, long openBytes) {
    if (pending == 0) {
      return Tally.NONE;
    }
    long bytes = partition.storedBytes() - partition.completedBytes(pending);
    return new Tally(
        1, 1, pending, 0, bytes, new Open(open, waiting, waiting == pending ? 1 : 0, openBytes));
  }

  /**
   * Adds partitions to the stored totals and to each given group's backlog. The queue's backlog
   * grows only if a group is given.
   */
  void addUnread(Tally partitions, Set<Group> groups) {
    stored = stored.plus(partitions, 1);
    backlog = groups.isEmpty() ? backlog : backlog.plus(partitions, 1);
    groups.forEach(group -> backlogByGroup.put(group, backlogOf(group).plus(partitions, 1)));
  }

  /** Sets the queue's backlog from those of its groups; false if they don't determine it. */
  boolean deriveBacklog(Set<Group> unknown) {
    var lagging =
        backlogByGroup.keySet().stream()
            .filter(group -> !unknown.contains(group))
            .map(this::backlogOf)
            .filter(tally -> tally.messages > 0)
            .toList();
    boolean isAllPending =
        readByGroup.values().stream().allMatch(read -> read.messages == 0)
            || lagging.stream().anyMatch(tally -> tally.messages == stored.messages);
    boolean mayHaveOpen =
        (deferred.partitions > 0 && !unknown.isEmpty())
            || lagging.stream().anyMatch(tally -> tally.open.messages > 0);
    if (isAllPending && !mayHaveOpen) {
      backlog = stored.unread();
      return true;
    }
    if (unknown.isEmpty() && lagging.size() <= 1 && hasReaderOfAll()) {
      backlog = lagging.isEmpty() ? Tally.NONE : lagging.getFirst();
      return true;
    }
    return false;
  }

  /** Sets the queue's backlog to that of its most lagging group, which is a lower bound. */
  void resetBacklog() {
    backlog = backlogByGroup.values().stream().reduce(Tally.NONE, Tally::max);
  }

  void remove(Group group) {
    readByGroup.remove(group);
    deferredReadByGroup.remove(group);
    backlogByGroup.remove(group);
  }

  boolean hasReaderOfAll() {
    return readByGroup.values().stream().anyMatch(read -> read.partitions == stored.partitions);
  }

  void purge() {
    stored = new Tally(stored.partitions, 0, 0, 0, 0);
    readByGroup.replaceAll((_, read) -> new Tally(read.partitions, 0, 0, 0, 0));
    backlog = Tally.NONE;
    backlogByGroup.clear();
    deferred = Tally.NONE;
    endedBytes = 0;
    deferredReadByGroup.clear();
  }
}
