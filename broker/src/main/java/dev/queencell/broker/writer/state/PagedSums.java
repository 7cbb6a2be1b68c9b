package dev.queencell.broker.writer.state;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** The sums of some paged-out partitions: what they store, and what is still to be completed. */
public final class PagedSums {
  /**
   * Partitions with their messages.
   *
   * @param filled the partitions that have some of those messages
   * @param bytes as they count towards the storage quota
   */
  public record Tally(long partitions, long filled, long messages, long segments, long bytes) {
    static final Tally NONE = new Tally(0, 0, 0, 0, 0);

    /** During a recount, more may be subtracted from a backlog than was added. */
    Tally plus(Tally more, int sign) {
      return new Tally(
          Math.max(0, partitions + sign * more.partitions),
          Math.max(0, filled + sign * more.filled),
          Math.max(0, messages + sign * more.messages),
          Math.max(0, segments + sign * more.segments),
          Math.max(0, bytes + sign * more.bytes));
    }

    /** The backlog of a reader that has completed none of the messages. */
    Tally unread() {
      return new Tally(filled, filled, messages, 0, bytes);
    }

    Tally max(Tally other) {
      return other.messages > messages ? other : this;
    }

    Tally withBytes(long other) {
      return new Tally(partitions, filled, messages, segments, other);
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
    return stored.plus(readBy(group), -1).unread().plus(backlogOf(group), 1);
  }

  /** Adds (1) or subtracts (-1) a partition. */
  void count(Partition partition, int sign) {
    long messages = partition.nextOffset - partition.firstOffset;
    var own =
        new Tally(
            1, Long.signum(messages), messages, partition.segmentCount, partition.storedBytes());
    stored = stored.plus(own, sign);
    backlog = backlog.plus(pending(partition, partition.pending()), sign);
    for (var group : partition.queue.groups.values()) {
      if (group.subscribes() || partition.cursor(group) != null) {
        readByGroup.put(group, readBy(group).plus(own, sign));
        backlogByGroup.put(
            group, backlogOf(group).plus(pending(partition, partition.pendingFor(group)), sign));
      }
    }
  }

  private static Tally pending(Partition partition, long messages) {
    return messages == 0
        ? Tally.NONE
        : new Tally(
            1, 1, messages, 0, partition.storedBytes() - partition.completedBytes(messages));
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
    if (readByGroup.values().stream().allMatch(read -> read.messages == 0)
        || lagging.stream().anyMatch(tally -> tally.messages == stored.messages)) {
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
  }
}
