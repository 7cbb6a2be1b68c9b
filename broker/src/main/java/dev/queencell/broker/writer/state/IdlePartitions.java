package dev.queencell.broker.writer.state;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Counts the partitions of a queue that have work, and lists the other partitions in memory, which
 * may be paged out.
 *
 * <p>A partition <em>has work</em> from a new message until every group that reads it has completed
 * all its messages. A later seek or subscription does not change that: what it replays is paged in
 * and out as it is read, so it takes little heap, and no producer is refused for it.
 */
public final class IdlePartitions {
  /** So many idle partitions may wait for their time to leave; further ones leave at once. */
  private static final int WAITING_MAX = 1_000;

  /** The same while memory is short. */
  private static final int WAITING_MAX_WHEN_SHORT = 300;

  /** A replay may keep so many times as many partitions in memory, whatever its tenant holds. */
  private static final int OVERFLOW_FACTOR = 8;

  private static final int STORED_PER_COMMIT = 1_000;

  /** A task in several steps that keeps partitions in memory until it has handled them. */
  public interface Holder {
    /** Sees each partition that is about to be paged in, and may begin to hold it. */
    void beforePageIn(Partition partition);

    boolean holds(Partition partition);

    /** Whether held partitions wait for their turn. */
    boolean hasBacklog();

    /** Skips the partitions whose turn has not begun. */
    void cancel();

    /** Sees a seek in one partition, or for null in all paged-out ones. */
    void sought(Group group, Partition partition, Seek seek);
  }

  /** Longest idle first. A listed partition may have work again, or be deleted. */
  public final ArrayDeque<Partition> recent = new ArrayDeque<>(0);

  /** The same for partitions that have had work more than once, and so are likely to again. */
  public final ArrayDeque<Partition> recurring = new ArrayDeque<>(0);

  // How many partitions of each list the review under way has yet to visit.
  public int recentToReview;
  public int recurringToReview;

  /** When the next review begins; the largest number while none is planned. */
  public long reviewAtMicros = Long.MAX_VALUE;

  /** Hardly any partition could leave at the last try, so none is tried before this time. */
  public long backoffUntilMicros;

  /** Has the pager look at the queue at {@link #alarmMicros}; null for none. */
  public Alarms.Alarm<Runnable> alarm;

  public long alarmMicros;

  /** The cursors in the replay windows of all groups. */
  public int inWindows;

  private final Queue queue;
  private final OpenCommit commit;
  private int withWork;
  private List<Holder> holders = List.of();

  IdlePartitions(Queue queue, OpenCommit commit) {
    this.queue = queue;
    this.commit = commit;
  }

  /** The partitions that count against the plan's cap. */
  public int withWork() {
    return withWork;
  }

  /** The idle partitions in memory. */
  public int count() {
    return queue.partitions.size() - withWork;
  }

  /** Counts a partition that gets a message. */
  public void appended(Partition partition) {
    if (!partition.hasWork) {
      partition.recurs = partition.nextOffset > 0;
      addWork(partition);
    }
  }

  /**
   * Follows the append of a message that was stored before, which leaves an idle partition idle.
   */
  public void requeued(Partition partition) {
    partition.isStoredIdle = false;
  }

  /**
   * Counts a loaded partition. Unless its row says idle, it has work until {@link #follow} finds it
   * finished.
   */
  public void load(Partition partition, long idleOffset) {
    partition.isStoredIdle = idleOffset == partition.nextOffset;
    if (!partition.isStoredIdle) {
      addWork(partition);
    }
  }

  private void addWork(Partition partition) {
    partition.isStoredIdle = false;
    partition.hasWork = true;
    withWork++;
  }

  /** Follows a change of a partition's cursors or messages. */
  public void follow(Partition partition) {
    storeIfReplayed(partition);
    recheck(partition);
  }

  private void recheck(Partition partition) {
    partition.idleReviews = 0;
    if (!partition.hasWork || partition.isFinished()) {
      add(partition);
    }
  }

  /** Follows the deletion of a group. */
  public void groupRemoved() {
    queue.partitions.values().forEach(this::recheck);
    storeReplayed();
  }

  /**
   * Has the open commit store that a partition with a backlog is idle, which a load could not tell.
   */
  public void storeIfReplayed(Partition partition) {
    if (isUnstoredReplay(partition)) {
      partition.isStoredIdle = true;
      commit.rows().paging.idleOffsets.put(partition.id, partition.nextOffset);
    }
  }

  private static boolean isUnstoredReplay(Partition partition) {
    return !partition.hasWork && !partition.isStoredIdle && !partition.isFinished();
  }

  /** The same for all partitions in memory, a bounded number with each commit. */
  public void storeReplayed() {
    storeSome(
        queue.partitions.values().stream()
            .filter(IdlePartitions::isUnstoredReplay)
            .toList()
            .iterator());
  }

  private void storeSome(Iterator<Partition> left) {
    if (queue.charge.isReleased()) {
      return;
    }
    for (int i = 0; i < STORED_PER_COMMIT && left.hasNext(); i++) {
      storeIfReplayed(left.next());
    }
    if (left.hasNext()) {
      commit.later(() -> storeSome(left));
    }
  }

  /** Takes a partition as idle, whatever its backlog. */
  void add(Partition partition) {
    endWork(partition);
    if (!partition.isListedIdle && isPageable()) {
      partition.isListedIdle = true;
      recent.add(partition);
    }
    if ((reviewAtMicros == Long.MAX_VALUE && isWorthReview())
        || excess() > 0
        || queue.pagedOut.sums.backlog.messages() > 0) {
      commit.pagingDue.add(queue);
    }
  }

  public void addHolder(Holder holder) {
    holders = Stream.concat(holders.stream(), Stream.of(holder)).toList();
  }

  public void removeHolder(Holder holder) {
    holders = holders.stream().filter(one -> !one.equals(holder)).toList();
  }

  void beforePageIn(Partition partition) {
    holders.forEach(holder -> holder.beforePageIn(partition));
  }

  public boolean isHeld(Partition partition) {
    return hasHolder() && holders.stream().anyMatch(holder -> holder.holds(partition));
  }

  public void cancelHolders() {
    holders.forEach(Holder::cancel);
  }

  public boolean hasHolder() {
    return !holders.isEmpty();
  }

  /** Whether partitions wait in memory for their turn with a holder. */
  public boolean hasHeldBacklog() {
    return holders.stream().anyMatch(Holder::hasBacklog);
  }

  /** See {@link Holder#sought}. */
  public void sought(Group group, Partition partition, Seek seek) {
    holders.forEach(holder -> holder.sought(group, partition, seek));
  }

  /** The listed partitions that still exist. */
  public Stream<Partition> listed() {
    return Stream.concat(recent.stream(), recurring.stream())
        .filter(one -> queue.partitionsById.get(one.id) == one);
  }

  /** A standard queue of SQS has a few partitions, and chooses among them by their number. */
  private boolean isPageable() {
    return queue.options.sqs() == null || queue.isFifo();
  }

  /** Whether a test has every idle partition paged out at once. */
  public boolean pagesOutAtOnce() {
    return commit.idlePartitionsKept == 0;
  }

  /** Whether the queue has more partitions than always stay in memory. */
  public boolean mayPageOut() {
    return isPageable() && queue.partitionCount() > commit.idlePartitionsKept;
  }

  private void endWork(Partition partition) {
    withWork -= partition.hasWork ? 1 : 0;
    partition.hasWork = false;
  }

  /** Forgets a partition that has left its queue. */
  void remove(Partition partition) {
    endWork(partition);
    if (partition.isListedIdle && recent.size() + recurring.size() > 2 * queue.partitions.size()) {
      recent.removeIf(one -> queue.partitionsById.get(one.id) != one);
      recurring.removeIf(one -> queue.partitionsById.get(one.id) != one);
    }
  }

  /** Whether enough partitions could leave to be worth a commit. */
  public boolean isWorthReview() {
    return Math.min(count(), recent.size() + recurring.size()) > commit.idlePartitionsKept * 3 / 2;
  }

  /** How many partitions have to leave before their time. */
  public int excess() {
    if (pagesOutAtOnce()) {
      return Math.min(count(), recent.size() + recurring.size());
    }
    if (count() <= WAITING_MAX_WHEN_SHORT) {
      return 0;
    }
    int waiting = recent.size() + (queue.charge.isMemoryShort() ? recurring.size() : 0);
    return Math.min(count(), waiting) - waitingMax();
  }

  /** Whether more than twice as many partitions wait to leave as may. */
  public boolean isOverfull() {
    return excess() > waitingMax();
  }

  private int waitingMax() {
    return queue.charge.isMemoryShort() ? WAITING_MAX_WHEN_SHORT : WAITING_MAX;
  }

  /** Whether more partitions may be paged in that no request names. */
  public boolean admitsPage() {
    return Math.min(count(), recent.size()) < OVERFLOW_FACTOR * waitingMax()
        || queue.charge.admitsReplay();
  }

  public void cancelAlarm() {
    if (alarm != null) {
      alarm.cancel();
      alarm = null;
    }
  }
}
