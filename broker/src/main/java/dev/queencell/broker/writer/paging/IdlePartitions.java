package dev.queencell.broker.writer.paging;

import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.Seek;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Tracks which of a queue's partitions in memory may be paged out (left only in the database), and
 * offers them, longest idle first.
 *
 * <p>A partition <em>has work</em>, and counts against a plan's cap, from a new message until every
 * group that reads it has completed all its messages. A later seek or subscription does not change
 * that. A new message also makes it <em>fresh</em>: it stays in memory, and pops find it at once.
 * It stops being fresh when its work ends, or when its queue has too many fresh partitions. Every
 * other partition is <em>idle</em>, and may be paged out, unless it is <em>resident</em>.
 *
 * <p>Each page-in stores the totals of all groups that read paged-out partitions. With a group for
 * each device, a poll would pay for all devices. So in a queue with many groups, the partitions of
 * a group that pops only a few by name are resident: they stay in memory, like the group itself.
 */
public final class IdlePartitions {

  /** All queues are reviewed at the same instants, so that they share commits. */
  private static final long REVIEW_MICROS = 10_000_000;

  private static final int IDLE_REVIEWS = 3;
  private static final int IDLE_REVIEWS_IF_RECURRING = 12;

  /** This many partitions leave beyond the excess, so that few commits have to page out. */
  private static final int EXCESS_MARGIN = 128;

  private static final int STEP_VISITS_MAX = 2_000;
  private static final long BACKOFF_MICROS = 200_000;

  /** A lap may keep this multiple of the slack in memory, whatever its tenant holds. */
  private static final int OVERFLOW_FACTOR = 8;

  private static final int STORED_PER_COMMIT = 1_000;

  /** A group with up to so many partitions keeps them resident, whatever its tenant holds. */
  private static final int RESIDENT_PER_GROUP_MIN = 8;

  /** A task of several commits that pins partitions in memory until it has processed them. */
  public interface Holder {
    /** Called for each partition that is about to be paged in; the task may begin to hold it. */
    void beforePageIn(Partition partition);

    boolean holds(Partition partition);

    /** Whether held partitions wait for their turn. */
    boolean hasBacklog();

    /** Skips the partitions whose turn has not begun. */
    void cancel();

    /** Called for a seek in one partition, or with null for one in all paged-out partitions. */
    void sought(Group group, Partition partition, Seek seek);
  }

  /** Longest idle first. A listed partition may have work again, or be resident or deleted. */
  private final ArrayDeque<Partition> recent = new ArrayDeque<>(0);

  /** The same for partitions that have had work more than once, and so are likely to again. */
  private final ArrayDeque<Partition> recurring = new ArrayDeque<>(0);

  // How many partitions of each list the review under way has yet to visit.
  private int recentToReview;
  private int recurringToReview;

  /** When the next review begins; {@code Long.MAX_VALUE} while none is planned. */
  private long reviewAtMicros = Long.MAX_VALUE;

  /** Hardly any partition could leave at the last try, so none is tried before this time. */
  private long backoffUntilMicros;

  /** Marks the queue for the pager at {@link #wakeupMicros}; null for none. */
  private Wakeups.Wakeup<Runnable> wakeup;

  private long wakeupMicros;

  private final Queue queue;
  private final OpenCommit commit;
  private int withWork;
  private int fresh;
  private int resident;

  /** How many fresh partitions the last {@link #shed} has left, and when. */
  private int freshLeft;

  private long shedAtMicros;
  private List<Holder> holders = List.of();

  public IdlePartitions(Queue queue, OpenCommit commit) {
    this.queue = queue;
    this.commit = commit;
  }

  /** The partitions that count against the plan's cap. */
  public int withWork() {
    return withWork + queue.pagedOut.withWork();
  }

  /** The idle partitions in memory. */
  public int count() {
    return queue.partitions.size() - fresh - resident;
  }

  /** Counts a partition that gets a message. */
  public void appended(Partition partition) {
    if (!partition.isFresh) {
      partition.recurs = partition.nextOffset > 0;
      addWork(partition);
      if (hasSurplus()) {
        commit.pagingDue.add(queue);
      }
    }
  }

  /** Records the append of a requeued message, which leaves an idle partition idle. */
  public void requeued(Partition partition) {
    partition.isStoredIdle = false;
  }

  /** Counts a loaded partition. Unless stored as idle, it has work until it is found finished. */
  public void load(Partition partition, long idleOffset) {
    partition.isStoredIdle = idleOffset == partition.nextOffset;
    if (!partition.isStoredIdle) {
      addWork(partition);
    }
  }

  private void addWork(Partition partition) {
    partition.isStoredIdle = false;
    setWork(partition, true);
    setResident(partition, false);
    setFresh(partition, true);
  }

  /** Reclassifies a partition after a change of its cursors or messages. */
  public void follow(Partition partition) {
    storeIfIdleWithBacklog(partition);
    recheck(partition);
  }

  private void recheck(Partition partition) {
    partition.idleReviews = 0;
    if (partition.hasWork && partition.isFinished()) {
      setWork(partition, false);
    }
    if (!partition.hasWork || !partition.isFresh) {
      add(partition);
    }
  }

  public void groupRemoved() {
    queue.partitions.values().forEach(this::recheck);
    storeAllIdleWithBacklog();
  }

  /**
   * Stores that a partition is idle although it has a backlog, as after a seek back. A load would
   * otherwise take that backlog for work, and count the partition against the plan's cap.
   */
  public void storeIfIdleWithBacklog(Partition partition) {
    if (hasUnstoredIdleBacklog(partition)) {
      partition.isStoredIdle = true;
      commit.rows().paging.idleOffsets.put(partition.id, partition.nextOffset);
    }
  }

  private static boolean hasUnstoredIdleBacklog(Partition partition) {
    return !partition.hasWork && !partition.isStoredIdle && !partition.isFinished();
  }

  /** The same for all partitions in memory, a bounded number with each commit. */
  public void storeAllIdleWithBacklog() {
    storeSome(
        queue.partitions.values().stream()
            .filter(IdlePartitions::hasUnstoredIdleBacklog)
            .toList()
            .iterator());
  }

  private void storeSome(Iterator<Partition> left) {
    if (queue.charge.isReleased()) {
      return;
    }
    for (int i = 0; i < STORED_PER_COMMIT && left.hasNext(); i++) {
      storeIfIdleWithBacklog(left.next());
    }
    if (left.hasNext()) {
      commit.later(() -> storeSome(left));
    }
  }

  /** Marks a partition as idle or resident, whatever its backlog. */
  public void add(Partition partition) {
    setFresh(partition, false);
    setResident(partition, belongsToSmallGroup(partition));
    if (!partition.isListedIdle && !partition.isResident && isPageable()) {
      partition.isListedIdle = true;
      recent.add(partition);
    }
    if ((reviewAtMicros == Long.MAX_VALUE && isWorthReview())
        || excess() > 0
        || queue.pagedOut.totals().backlog().messages() > 0) {
      commit.pagingDue.add(queue);
    }
  }

  /** Whether one of the queue's many groups pops a partition by name, and few others. */
  private boolean belongsToSmallGroup(Partition partition) {
    int few = commit.sizes.kept();
    if (queue.groups.size() <= few) {
      return false;
    }
    int partitionsMax =
        queue.charge.admitsExtraPartitions() ? few : Math.min(few, RESIDENT_PER_GROUP_MIN);
    return Stream.of(partition.cursors())
        .map(cursor -> cursor.group)
        .anyMatch(group -> !group.subscribes() && group.partitionsReadByName() <= partitionsMax);
  }

  public List<Holder> holders() {
    return holders;
  }

  public void addHolder(Holder holder) {
    holders = Stream.concat(holders.stream(), Stream.of(holder)).toList();
  }

  public void removeHolder(Holder holder) {
    holders = holders.stream().filter(one -> !one.equals(holder)).toList();
  }

  public boolean isHeld(Partition partition) {
    return hasHolder() && holders.stream().anyMatch(holder -> holder.holds(partition));
  }

  public boolean hasHolder() {
    return !holders.isEmpty();
  }

  /** Whether partitions wait in memory for their turn with a holder. */
  public boolean hasHeldBacklog() {
    return holders.stream().anyMatch(Holder::hasBacklog);
  }

  /** A standard queue of SQS has a few partitions, and chooses among them by their number. */
  public boolean isPageable() {
    return queue.options.sqs() == null || queue.isFifo();
  }

  public PagingSizes sizes() {
    return queue.charge.isMemoryShort() ? commit.shortSizes : commit.sizes;
  }

  /** Whether the queue has more partitions than always stay in memory. */
  public boolean mayPageOut() {
    return isPageable() && queue.partitionCount() > commit.sizes.kept();
  }

  public void setWork(Partition partition, boolean hasWork) {
    withWork += Boolean.compare(hasWork, partition.hasWork);
    partition.hasWork = hasWork;
  }

  private void setFresh(Partition partition, boolean isFresh) {
    fresh += Boolean.compare(isFresh, partition.isFresh);
    partition.isFresh = isFresh;
  }

  private void setResident(Partition partition, boolean isResident) {
    resident += Boolean.compare(isResident, partition.isResident);
    partition.isResident = isResident;
  }

  /** Whether more partitions are fresh than may stay without a consumer. */
  public boolean hasSurplus() {
    return fresh > commit.shortSizes.fresh() && fresh > sizes().fresh() && isPageable();
  }

  /**
   * When to {@link #shed} next. The choice visits all partitions, so their number must have grown
   * by a quarter, or some time passed.
   */
  public long sheddingDueMicros() {
    if (!hasSurplus()) {
      return Long.MAX_VALUE;
    }
    return fresh > freshLeft + freshLeft / 4 ? 0 : shedAtMicros + REVIEW_MICROS;
  }

  /** Makes some fresh partitions idle. They keep their work. */
  public void shed(List<Partition> partitions) {
    partitions.forEach(this::add);
    freshLeft = fresh;
    shedAtMicros = commit.nowMicros();
  }

  /** Forgets a partition that has left its queue. */
  public void remove(Partition partition) {
    setWork(partition, false);
    setFresh(partition, false);
    setResident(partition, false);
    for (var cursor : partition.cursors()) {
      cursor.group.lap.stopWaiting(cursor);
      cursor.group.lap.endTurn(cursor);
    }
    if (partition.isListedIdle && recent.size() + recurring.size() > 2 * queue.partitions.size()) {
      recent.removeIf(one -> queue.partitionsById.get(one.id) != one);
      recurring.removeIf(one -> queue.partitionsById.get(one.id) != one);
    }
  }

  /** Whether enough partitions could leave to be worth a commit. */
  public boolean isWorthReview() {
    return Math.min(count(), recent.size() + recurring.size()) > commit.sizes.kept() * 3 / 2;
  }

  /** How many partitions have to leave before their time. */
  private int excess() {

    if (count() <= commit.shortSizes.waiting()) {
      return 0;
    }
    var sizes = sizes();
    int waiting = recent.size() + (sizes.keepsRecurring() ? 0 : recurring.size());
    return Math.min(count(), waiting) - sizes.waiting();
  }

  /** Whether the partitions that wait for a page-out exceed their bound by more than the slack. */
  public boolean isOverfull() {
    return excess() > sizes().slack();
  }

  /** Whether all idle partitions do so, including the recurring ones, which may wait longer. */
  public boolean isCrowded() {
    return count() > sizes().waiting() + sizes().slack();
  }

  /**
   * Whether leases keep more partitions in memory than the plan includes and a lap may hold.
   *
   * @param group null for one that does not exist yet
   */
  public boolean hasTooManyLeases(Group group) {
    long max = queue.options.partitionsMax() + (long) OVERFLOW_FACTOR * commit.sizes.slack();
    return queue.options.partitionsMax() > 0
        && queue.partitions.size() > max
        && !queue.charge.admitsExtraPartitions()
        && leasedPartitions(_ -> true) > max
        && (leasedPartitions(one -> one == group) > commit.sizes.slack()
            || !queue.charge.isWithinShare());
  }

  private long leasedPartitions(Predicate<Group> by) {
    return queue.partitions.values().stream().filter(one -> one.isLeased(by)).count();
  }

  /**
   * Whether a group's pops may have partitions paged in. The leases of other groups don't stop a
   * group that has few of its own, while the tenant is within its share of memory.
   */
  public boolean admitsPageFor(Group group) {
    return admitsPage()
        || (queue.groups.size() > 1
            && leasedPartitions(one -> one == group) <= sizes().slack()
            && count() - leasedPartitions(one -> one != group)
                < (long) OVERFLOW_FACTOR * sizes().slack()
            && queue.charge.isWithinShare());
  }

  /** Whether more partitions may be paged in that no request names. */
  public boolean admitsPage() {
    return Math.min(count(), recent.size()) < OVERFLOW_FACTOR * sizes().slack()
        || queue.charge.admitsExtraPartitions();
  }

  /** When partitions may next be paged out; {@code Long.MAX_VALUE} for never. */
  public long dueMicros() {
    if (!isWorthReview()) {
      reviewAtMicros = Long.MAX_VALUE;
    } else if (reviewAtMicros == Long.MAX_VALUE) {
      reviewAtMicros = (commit.nowMicros() / REVIEW_MICROS + 1) * REVIEW_MICROS;
    }
    if (recentToReview + recurringToReview > 0) {
      return 0;
    }
    long due = Math.min(reviewAtMicros, sheddingDueMicros());
    return excess() > 0 ? Math.min(backoffUntilMicros, due) : due;
  }

  /**
   * Offers the partitions that some reviews in a row have found unused, and the oldest ones while
   * there are too many.
   *
   * @param evicts takes a partition out of the queue, or returns false
   * @return how many have left
   */
  public int evict(int partitionsMax, Predicate<Partition> evicts) {
    if (reviewAtMicros <= commit.nowMicros()) {
      reviewAtMicros = Long.MAX_VALUE;
      recentToReview = recent.size();
      recurringToReview = recurring.size();
    }
    int before = count();
    int floor = Math.max(commit.sizes.kept(), before - partitionsMax);
    if (excess() > 0) {
      trim(floor, evicts);
    }
    review(floor, evicts);
    int removed = before - count();
    // Back off when few partitions could leave, so that not every commit scans the rest.
    boolean foundFew = removed < commit.sizes.kept() && count() > floor && excess() > 0;
    backoffUntilMicros =
        removed == 0 || foundFew ? commit.nowMicros() + BACKOFF_MICROS / (1 + removed) : 0;
    return removed;
  }

  private void trim(int floor, Predicate<Partition> evicts) {
    boolean takesRecurring = !sizes().keepsRecurring();
    for (var list : takesRecurring ? List.of(recurring, recent) : List.of(recent)) {
      for (int visits = Math.min(list.size(), STEP_VISITS_MAX);
          visits > 0 && count() > floor && excess() > -EXCESS_MARGIN;
          visits--) {
        visit(list.remove(), one -> (takesRecurring || !one.recurs) && evicts.test(one));
      }
    }
  }

  private void review(int floor, Predicate<Partition> evicts) {
    Predicate<Partition> leaves =
        one -> {
          one.idleReviews = (byte) Math.min(IDLE_REVIEWS_IF_RECURRING, one.idleReviews + 1);
          return one.idleReviews >= (one.recurs ? IDLE_REVIEWS_IF_RECURRING : IDLE_REVIEWS)
              && evicts.test(one);
        };
    for (int visits = 0; visits < STEP_VISITS_MAX; visits++) {
      boolean hasSpare = count() > commit.sizes.kept();
      recentToReview = hasSpare ? Math.min(recentToReview, recent.size()) : 0;
      recurringToReview = hasSpare ? Math.min(recurringToReview, recurring.size()) : 0;
      if (count() <= floor || recentToReview + recurringToReview == 0) {
        return;
      }
      if (recentToReview > 0) {
        recentToReview--;
        visit(recent.remove(), leaves);
      } else {
        recurringToReview--;
        visit(recurring.remove(), leaves);
      }
    }
  }

  /** Offers a partition that was taken off its list, and lists it again if it stays idle. */
  private void visit(Partition partition, Predicate<Partition> evicts) {
    partition.isListedIdle = false;
    if (!partition.isFresh
        && !partition.isResident
        && queue.partitionsById.get(partition.id) == partition
        && !evicts.test(partition)) {
      partition.isListedIdle = true;
      (partition.recurs ? recurring : recent).add(partition);
    }
  }

  /** Schedules a visit of the pager at a time, or earlier. */
  public void wakeAt(WriterClock clock, long micros) {
    if (micros != Long.MAX_VALUE && (wakeup == null || micros < wakeupMicros)) {
      cancelWakeup();
      wakeupMicros = micros;
      wakeup =
          clock.atMicros(
              micros,
              () -> {
                wakeup = null;
                commit.pagingDue.add(queue);
              });
    }
  }

  public void cancelWakeup() {
    if (wakeup != null) {
      wakeup.cancel();
      wakeup = null;
    }
  }
}
