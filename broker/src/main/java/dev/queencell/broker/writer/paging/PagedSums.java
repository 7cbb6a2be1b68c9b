package dev.queencell.broker.writer.paging;

import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.PagedOut;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.StateInput;
import dev.queencell.broker.writer.queue.StateOutput;
import dev.queencell.broker.writer.queue.Tally;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps the {@link PagedOut.Totals} of a queue's paged-out partitions, so that its size and its
 * groups' backlogs can be reported without reading millions of rows. A page-out adds a partition,
 * and a page-in subtracts it.
 *
 * <p>A seek or a group's deletion changes all those partitions at once. {@code PagedChanges} then
 * sets that group's totals, and tries the {@code derive} methods for the queue's. If they fail, a
 * {@link Recount} scans the rows into a second instance, which this one {@linkplain #take takes}.
 *
 * <p>Each total is a {@link Tally}. Its {@code ready()} messages wait for no delay or retry, and
 * {@code unread()} turns stored messages into the backlog of a group that has completed none.
 */
final class PagedSums implements PagedOut.Totals {

  /** Counts the messages that survive only as copies, and their partitions that have no segment. */
  record Outliving(long messages, long emptyPartitions) {
    static final Outliving NONE = new Outliving(0, 0);

    Outliving plus(Outliving more, int sign) {
      return more.messages == 0
          ? this
          : new Outliving(
              messages + sign * more.messages, emptyPartitions + sign * more.emptyPartitions);
    }

    void save(StateOutput out) {
      out.number(messages).number(emptyPartitions);
    }

    static Outliving restore(StateInput in) {
      return new Outliving(in.number(), in.number());
    }
  }

  Tally stored = Tally.NONE; // All partitions, and the messages in their segments.

  Tally backlog = Tally.NONE; // Each partition's largest backlog; all where no group reads.

  /** For each group, the part of {@link #stored} that it reads; its bytes are not kept current. */
  final Map<Group, Tally> readByGroup = new HashMap<>();

  final Map<Group, Tally> backlogByGroup = new HashMap<>();

  Outliving outliving = Outliving.NONE;

  /** The part of {@link #outliving} in the partitions that a group reads. */
  final Map<Group, Outliving> outlivingByGroup = new HashMap<>();

  @Override
  public long deferredBytes() {
    long bytes = 0;
    if (backlog.messages() > 0) { // A shortcut: without a backlog, no message is open.
      for (var tally : backlogByGroup.values()) {
        bytes += tally.open().bytes();
      }
    }
    return bytes;
  }

  @Override
  public long outliving() {
    return outliving.messages;
  }

  @Override
  public long retained() {
    return stored.messages() + outliving();
  }

  Outliving outlivingReadBy(Group group) {
    return outlivingByGroup.getOrDefault(group, Outliving.NONE);
  }

  @Override
  public Tally stored() {
    return stored;
  }

  @Override
  public Tally backlog() {
    return backlog;
  }

  @Override
  public Tally readBy(Group group) {
    return readByGroup.getOrDefault(group, Tally.NONE);
  }

  @Override
  public Tally backlogOf(Group group) {
    return backlogByGroup.getOrDefault(group, Tally.NONE);
  }

  @Override
  public Tally depthOf(Group group) {
    var unread = outliving.plus(outlivingReadBy(group), -1);
    var unreadCopies = new Tally(0, unread.emptyPartitions, unread.messages, 0, 0);
    return stored.plus(readBy(group), -1).plus(unreadCopies, 1).unread().plus(backlogOf(group), 1);
  }

  /** Adds (1) or subtracts (-1) a partition. */
  void count(Partition partition, int sign) {
    long messages = partition.messagesInLog();
    int filled = Long.signum(messages);
    var all = new Tally(1, filled, messages, partition.segmentCount(), partition.storedBytes());
    var copies = new Outliving(partition.retained() - messages, messages == 0 ? 1 : 0);
    stored = stored.plus(all, sign);
    outliving = outliving.plus(copies, sign);
    var readers = partition.readers();
    long pending = 0;
    long ready = 0;
    for (var group : readers) {
      var cursor = partition.cursor(group);
      var ofGroup =
          cursor == null
              ? all.unread() // A subscriber without a cursor has completed nothing.
              : backlogIn(
                  all,
                  cursor.pending(),
                  cursor.openCount(),
                  cursor.waitingCount(),
                  cursor.stored().deferredBytes());
      readByGroup.put(group, readBy(group).plus(all, sign));
      backlogByGroup.put(group, backlogOf(group).plus(ofGroup, sign));
      if (copies.messages > 0) {
        outlivingByGroup.put(group, outlivingReadBy(group).plus(copies, sign));
      }
      pending = Math.max(pending, ofGroup.messages());
      ready = Math.max(ready, ofGroup.ready());
    }
    // The queue's backlog is that of the slowest group. As much of it counts as ready as any group
    // has ready, and the rest as waiting.
    long waiting = pending - ready;
    backlog =
        backlog.plus(
            readers.isEmpty() ? all.unread() : backlogIn(all, pending, waiting, waiting, 0), sign);
  }

  private static Tally backlogIn(
      Tally partition, long pending, long open, long waiting, long openBytes) {
    if (pending == 0) {
      return Tally.NONE;
    }
    long bytes =
        partition.bytes()
            - Partition.completedBytes(partition.bytes(), partition.messages(), pending);
    int waitingPartitions = waiting == pending ? 1 : 0;
    var ofOpen = new Tally.Open(open, waiting, waitingPartitions, openBytes);
    return new Tally(
        /* partitions= */ 1, /* filled= */ 1, pending, /* segments= */ 0, bytes, ofOpen);
  }

  /** For a recount, adds partitions that SQL has summed; all of it is these groups' backlog. */
  void addSummed(PagedRows.Sum sum, boolean isBacklog, List<Group> groups) {
    var partitions = new Tally(sum.partitions(), sum.partitions(), sum.messages(), 0, sum.bytes());
    stored = stored.plus(partitions, 1);
    backlog = isBacklog ? backlog.plus(partitions, 1) : backlog;
    groups.forEach(group -> backlogByGroup.put(group, backlogOf(group).plus(partitions, 1)));
  }

  /** Sets the queue's backlog from those of its groups; false if they don't determine it. */
  boolean deriveBacklog() {
    var lagging = backlogByGroup.values().stream().filter(tally -> tally.messages() > 0).toList();
    if (outliving() == 0
        && (isUnread() || lagging.stream().anyMatch(tally -> tally.ready() == stored.messages()))) {
      backlog = stored.unread();
      return true;
    }
    if (lagging.size() <= 1 && hasReaderOfAll()) {
      backlog = lagging.isEmpty() ? Tally.NONE : lagging.getFirst();
      return true;
    }
    return false;
  }

  /** Clears the count of copies if no group has an open message left; false if some may remain. */
  boolean deriveOutliving() {
    if (backlogByGroup.values().stream().allMatch(tally -> tally.open().messages() == 0)) {
      outliving = Outliving.NONE;
      outlivingByGroup.clear();
    }
    return outliving() == 0;
  }

  /** An upper bound of a reader's backlog, which stands in for it until a recount has ended. */
  Tally backlogAtMost(Tally.Open open) {
    long filled = stored.filled() + outliving.emptyPartitions;
    var noneWaiting = new Tally.Open(open.messages(), 0, 0, open.bytes());
    return new Tally(filled, filled, retained(), /* segments= */ 0, stored.bytes(), noneWaiting);
  }

  /** Takes the result of a recount, which may lack groups that have joined since. */
  void take(PagedSums counted, Recount.Scope scope) {
    // Of what is stored, only the bytes can be stale, since they are estimated from queue options.
    stored = scope == Recount.Scope.BACKLOGS ? stored : stored.withBytes(counted.stored.bytes());
    if (scope == Recount.Scope.READERS) { // An upgrade: release 0.7 overcounted readByGroup.
      // The scan leaves out the empty partitions, so their number stays.
      readByGroup.replaceAll((group, read) ->
          readsAll(group) ? read : counted.readBy(group).withPartitions(read.partitions()));
    }
    backlog = counted.backlog;
    outliving = counted.outliving;
    for (var group : readByGroup.keySet()) {
      backlogByGroup.put(group, counted.backlogOf(group));
      outlivingByGroup.put(group, readsAll(group) ? outliving : counted.outlivingReadBy(group));
    }
  }

  void remove(Group group) {
    readByGroup.remove(group);
    outlivingByGroup.remove(group);
    backlogByGroup.remove(group);
  }

  /** Whether no group reads any stored message. */
  boolean isUnread() {
    return readByGroup.values().stream().allMatch(read -> read.messages() == 0);
  }

  boolean readsAll(Group group) {
    return readBy(group).partitions() == stored.partitions();
  }

  boolean hasReaderOfAll() {
    return hasReaderOfAllBeside(null);
  }

  boolean hasReaderOfAllBeside(Group other) {
    return readByGroup.keySet().stream().anyMatch(group -> group != other && readsAll(group));
  }

  void purge() {
    stored = new Tally(stored.partitions(), 0, 0, 0, 0);
    readByGroup.replaceAll((_, read) -> new Tally(read.partitions(), 0, 0, 0, 0));
    backlog = Tally.NONE;
    backlogByGroup.clear();
    outliving = Outliving.NONE;
    outlivingByGroup.clear();
  }
}
