package dev.queencell.broker.writer.paging;

import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.queue.Activity;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueTotals;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Chooses which of a queue's partitions to page out, longest idle first, so that a queue with
 * millions fits in memory. {@code PageOut} asks through {@code evict}, and may refuse each one. The
 * state is in each partition's {@link Mark}s, and the thresholds are in {@code PagingSizes}.
 *
 * <p>A partition in memory is fresh, resident or idle. A push makes it <em>fresh</em>, so that pops
 * find it at once, until it is finished or the queue has too many fresh ones ({@link #shed}).
 * <em>Resident</em> ones stay too; see {@code belongsToSmallGroup}. All others are <em>idle</em>.
 * Beyond the few that are always {@code kept()}, an idle one leaves when several periodic
 * <em>reviews</em> have found it unused, or at once if more than {@code waiting()} wait. Paging out
 * takes time, so {@code slack()} more are tolerated. If far more pile up, laps and walks get no
 * further page, but a request's lookup is always served.
 *
 * <p>The class also counts the partitions with <em>work</em>, which the tenant's plan caps. A push
 * gives a partition work until it is finished, even if it turns idle first. A backlog from a seek
 * back is no work. In {@code STORED_IDLE}, {@code idleOffset} and {@code ...IdleWithBacklog},
 * "idle" has another meaning: without work.
 */
public final class IdlePartitions implements Activity {

  /** All queues are reviewed at the same instants, so that they share commits. */
  private static final long REVIEW_MICROS = 10_000_000;

  private static final int IDLE_REVIEWS = 3; // In a row, before a partition leaves.
  private static final int IDLE_REVIEWS_IF_RECURRING = 12;

  /** A page-out takes this many more partitions than it must, so that few commits need one. */
  private static final int EXCESS_MARGIN = 128;

  private static final int STEP_VISITS_MAX = 2_000; // Bounds the time of one pass.
  private static final long BACKOFF_MICROS = 200_000;

  /** Laps and walks stop at this many times {@code slack()} idle ones, unless memory is spare. */
  private static final int OVERFLOW_FACTOR = 8;

  private static final int STORED_PER_COMMIT = 1_000; // Partitions that storeSome handles at once.

  /** A group with up to so many partitions keeps them resident, whatever its tenant holds. */
  private static final int RESIDENT_PER_GROUP_MIN = 8;

  /** Longest idle first. A listed partition may have work again, or be resident or deleted. */
  private final ArrayDeque<Partition> recent = new ArrayDeque<>(0);

  /** Like {@link #recent}, for partitions that have had work repeatedly, and likely will again. */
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

  // How many partitions in memory have the marks HAS_WORK, FRESH and RESIDENT.
  private int withWork;
  private int fresh;
  private int resident;

  /** How many fresh partitions the last {@link #shed} has left, and when. */
  private int freshLeft;

  private long shedAtMicros;

  /** The backfills and requeues under way, which keep partitions in memory until their turns. */
  final List<PartitionWalk> walks = new ArrayList<>(0);

  private final WriterClock clock;
  private final PagedQueues all;

  public IdlePartitions(Queue queue, OpenCommit commit, WriterClock clock, PagedQueues all) {
    this.queue = queue;
    this.commit = commit;
    this.clock = clock;
    this.all = all;
  }

  static IdlePartitions of(Queue queue) {
    return (IdlePartitions) queue.activity;
  }

  @Override
  public void wakePager() {
    all.due.add(queue);
  }

  @Override
  public void loaded() {
    if (queue.pagedOut().hasBegun() || isWorthReview() || hasSurplus()) { // A walk may be due.
      wakePager();
    }
  }

  @Override
  public void release() {
    Wakeups.cancel(wakeup);
    wakeup = null;
    all.withDeferred.remove(queue);
  }

  @Override
  public boolean hasWork(Partition partition) {
    return Mark.HAS_WORK.isOn(partition);
  }

  @Override
  public int withWorkInMemory() {
    return withWork;
  }

  @Override
  public boolean hasRoomFor(Partition partition) {
    return Mark.FRESH.isOn(partition) || !isOverfull(); // A fresh one stays in memory anyway.
  }

  @Override
  public int withWork() {
    return withWork + queue.pagedOut().withWork();
  }

  int idleCount() {
    return queue.partitions.size() - fresh - resident;
  }

  @Override
  public void noteNewWork(Partition partition) {
    if (!Mark.FRESH.isOn(partition)) {
      boolean hasHadMessages = partition.nextOffset() > 0;
      Mark.RECURS.set(partition, hasHadMessages);
      addWork(partition);
      if (hasSurplus()) {
        wakePager();
      }
    }
  }

  @Override
  public void requeued(Partition partition) {
    Mark.STORED_IDLE.set(partition, false); // The stored idleOffset is about to be outdated.
  }

  @Override
  public void load(Partition partition, long idleOffset) {
    boolean isStillIdle = idleOffset == partition.nextOffset();
    Mark.STORED_IDLE.set(partition, isStillIdle);
    if (!isStillIdle) {
      addWork(partition);
    }
  }

  private void addWork(Partition partition) {
    Mark.STORED_IDLE.set(partition, false);
    setWork(partition, true);
    resident += Mark.RESIDENT.set(partition, false);
    fresh += Mark.FRESH.set(partition, true);
  }

  @Override
  public void recheckWork(Partition partition) {
    storeIfIdleWithBacklog(partition);
    recheck(partition);
  }

  private void recheck(Partition partition) {
    Mark.setIdleReviews(partition, 0);
    if (Mark.HAS_WORK.isOn(partition) && partition.isFinished()) {
      setWork(partition, false);
    }
    if (!Mark.HAS_WORK.isOn(partition) || !Mark.FRESH.isOn(partition)) {
      add(partition);
    }
  }

  @Override
  public void groupRemoved() {
    queue.partitions.values().forEach(this::recheck);
    storeAllIdleWithBacklog();
  }

  /** Stores that a backlog is no work, or the next load would count it against the plan's cap. */
  @Override
  public void storeIfIdleWithBacklog(Partition partition) {
    if (hasUnstoredIdleBacklog(partition)) {
      Mark.STORED_IDLE.set(partition, true);
      commit.rows().paging.idleOffsets.put(partition.id, partition.nextOffset());
    }
  }

  private static boolean hasUnstoredIdleBacklog(Partition partition) {
    return !Mark.HAS_WORK.isOn(partition)
        && !Mark.STORED_IDLE.isOn(partition)
        && !partition.isFinished();
  }

  @Override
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
  @Override
  public void add(Partition partition) {
    fresh += Mark.FRESH.set(partition, false);
    resident += Mark.RESIDENT.set(partition, belongsToSmallGroup(partition));
    if (!Mark.LISTED.isOn(partition) && !Mark.RESIDENT.isOn(partition) && isPageable()) {
      Mark.LISTED.set(partition, true);
      recent.add(partition);
    }
    if ((reviewAtMicros == Long.MAX_VALUE && isWorthReview())
        || excess() > 0
        || queue.pagedOut().totals().backlog().messages() > 0) { // A lap may wait for capacity.
      wakePager();
    }
  }

  /**
   * Whether a partition is resident: the queue has many groups, and one pops it by name and few
   * others. Each page-in stores the totals of all groups that read paged-out partitions, so with a
   * group for each device, every pop would otherwise pay for all devices.
   */
  private boolean belongsToSmallGroup(Partition partition) {
    int few = all.sizes.kept(); // One threshold serves for both groups and partitions.
    if (queue.groups.size() <= few) {
      return false;
    }
    int partitionsMax =
        queue.charge.hasMemoryToSpare() ? few : Math.min(few, RESIDENT_PER_GROUP_MIN);
    return Stream.of(partition.cursors())
        .map(cursor -> cursor.group)
        .anyMatch(group ->
            !group.subscribes()
                && new QueueTotals(queue).partitionsReadByName(group) <= partitionsMax);
  }

  @Override
  public boolean hasWalkUnderWay() {
    return !walks.isEmpty();
  }

  @Override
  public void cancelWalks() {
    walks.forEach(PartitionWalk::cancel);
  }

  boolean isHeldByWalk(Partition partition) {
    return hasWalkUnderWay() && walks.stream().anyMatch(walk -> walk.holds(partition));
  }

  boolean isAnyAwaitingWalk() {
    return walks.stream().anyMatch(PartitionWalk::hasBacklog);
  }

  private boolean isPageable() {
    return !queue.isStandardSqs();
  }

  /** The thresholds, which are smaller while the tenant's memory is short. */
  PagingSizes sizes() {
    return queue.charge.isMemoryShort() ? all.shortSizes : all.sizes;
  }

  /** Whether the queue has more partitions than always stay in memory. */
  boolean mayPageOut() {
    return isPageable() && queue.partitionCount() > all.sizes.kept();
  }

  void setWork(Partition partition, boolean hasWork) {
    withWork += Mark.HAS_WORK.set(partition, hasWork);
  }

  /** Whether more partitions are fresh than may stay without a consumer. */
  boolean hasSurplus() {
    // The first test is only a shortcut: the sizes for short memory are never the larger ones.
    return fresh > all.shortSizes.fresh() && fresh > sizes().fresh() && isPageable();
  }

  /** When to {@link #shed}. That scans the queue, so it waits for 25% more fresh ones, or 10 s. */
  long sheddingDueMicros() {
    if (!hasSurplus()) {
      return Long.MAX_VALUE;
    }
    return fresh > freshLeft + freshLeft / 4 ? 0 : shedAtMicros + REVIEW_MICROS;
  }

  /** Makes some fresh partitions idle. They keep their work. */
  void shed(List<Partition> partitions) {
    partitions.forEach(this::add);
    freshLeft = fresh;
    shedAtMicros = commit.nowMicros();
  }

  @Override
  public void remove(Partition partition) {
    setWork(partition, false);
    fresh += Mark.FRESH.set(partition, false);
    resident += Mark.RESIDENT.set(partition, false);
    for (var cursor : partition.cursors()) {
      Lap.of(cursor.group).stopWaiting(cursor);
      Lap.of(cursor.group).endTurn(cursor);
    }
    if (Mark.LISTED.isOn(partition)
        && recent.size() + recurring.size() > 2 * queue.partitions.size()) {
      // Most entries are of partitions that have gone, which keeps this sweep rare.
      recent.removeIf(one -> !one.isInQueue());
      recurring.removeIf(one -> !one.isInQueue());
    }
  }

  /** Whether enough partitions could leave to be worth a commit. */
  boolean isWorthReview() {
    return Math.min(idleCount(), recent.size() + recurring.size()) > all.sizes.kept() * 3 / 2;
  }

  /** How many idle partitions exceed the bound, and so must leave early; may be negative. */
  private int excess() {
    if (idleCount() <= all.shortSizes.waiting()) {
      return 0;
    }
    var sizes = sizes();
    // While memory allows, any number of recurring partitions may wait.
    int waiting = recent.size() + (sizes.keepsRecurring() ? 0 : recurring.size());
    return Math.min(idleCount(), waiting) - sizes.waiting();
  }

  @Override
  public boolean isOverfull() {
    return excess() > sizes().slack();
  }

  @Override
  public boolean isCrowded() {
    return idleCount() > sizes().waiting() + sizes().slack();
  }

  /** Whether a group gets no more leases, since they pin far more partitions than the plan has. */
  @Override
  public boolean hasTooManyLeases(Group group) {
    long max = queue.options().partitionsMax() + (long) OVERFLOW_FACTOR * all.sizes.slack();
    boolean hasOutgrownPlan = queue.options().partitionsMax() > 0;
    return hasOutgrownPlan
        && queue.partitions.size() > max
        && !queue.charge.hasMemoryToSpare()
        && leasedPartitions(_ -> true) > max
        // A group with few leases of its own is spared while its tenant may still grow.
        && (leasedPartitions(one -> one == group) > all.sizes.slack()
            || !queue.charge.isWithinShare());
  }

  private long leasedPartitions(Predicate<Group> by) {
    return queue.partitions.values().stream().filter(one -> isLeased(one, by)).count();
  }

  private static boolean isLeased(Partition partition, Predicate<Group> by) {
    for (var cursor : partition.cursors()) {
      if (cursor.hasLease() && by.test(cursor.group)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether a group's pops may have partitions paged in. The leases of other groups don't stop a
   * group that has few of its own, while the tenant is within its share of memory.
   */
  boolean hasMemoryForPageOf(Group group) {
    return hasMemoryForPage()
        || (queue.groups.size() > 1
            && leasedPartitions(one -> one == group) <= sizes().slack()
            && idleCount() - leasedPartitions(one -> one != group)
                < (long) OVERFLOW_FACTOR * sizes().slack()
            && queue.charge.isWithinShare());
  }

  /** Whether more partitions may be paged in that no request names. */
  boolean hasMemoryForPage() {
    return Math.min(idleCount(), recent.size()) < OVERFLOW_FACTOR * sizes().slack()
        || queue.charge.hasMemoryToSpare();
  }

  /** When partitions may next be paged out; {@code Long.MAX_VALUE} for never. */
  long dueMicros() {
    if (!isWorthReview()) {
      reviewAtMicros = Long.MAX_VALUE;
    } else if (reviewAtMicros == Long.MAX_VALUE) {
      reviewAtMicros = (commit.nowMicros() / REVIEW_MICROS + 1) * REVIEW_MICROS;
    }
    boolean isInReview = recentToReview + recurringToReview > 0;
    if (isInReview) {
      return 0;
    }
    long due = Math.min(reviewAtMicros, sheddingDueMicros());
    return excess() > 0 ? Math.min(backoffUntilMicros, due) : due;
  }

  /**
   * Offers the partitions that some reviews in a row have found unused, and the oldest ones during
   * an excess, to {@code evicts}, which pages one out or returns false. Returns how many have left.
   */
  int evict(int partitionsMax, Predicate<Partition> evicts) {
    boolean beginsReview = reviewAtMicros <= commit.nowMicros();
    if (beginsReview) {
      reviewAtMicros = Long.MAX_VALUE;
      recentToReview = recent.size();
      recurringToReview = recurring.size();
    }
    int before = idleCount();
    int idleMin = Math.max(all.sizes.kept(), before - partitionsMax);
    if (excess() > 0) {
      trim(idleMin, evicts);
    }
    continueReview(idleMin, evicts);
    int removed = before - idleCount();
    // Back off when few partitions could leave, so that not every commit scans the rest.
    boolean foundFew = removed < all.sizes.kept() && idleCount() > idleMin && excess() > 0;
    backoffUntilMicros =
        removed == 0 || foundFew ? commit.nowMicros() + BACKOFF_MICROS / (1 + removed) : 0;
    return removed;
  }

  /** Offers the oldest partitions during an excess, but leaves {@code idleMin} idle ones. */
  private void trim(int idleMin, Predicate<Partition> evicts) {
    boolean takesRecurring = !sizes().keepsRecurring();
    for (var list : takesRecurring ? List.of(recurring, recent) : List.of(recent)) {
      for (int visits = Math.min(list.size(), STEP_VISITS_MAX);
          visits > 0 && idleCount() > idleMin && excess() > -EXCESS_MARGIN;
          visits--) {
        visit(list.remove(), one -> (takesRecurring || !Mark.RECURS.isOn(one)) && evicts.test(one));
      }
    }
  }

  private void continueReview(int idleMin, Predicate<Partition> evicts) {
    Predicate<Partition> leaves =
        one -> {
          Mark.setIdleReviews(one, Math.min(IDLE_REVIEWS_IF_RECURRING, Mark.idleReviews(one) + 1));
          return Mark.idleReviews(one)
                  >= (Mark.RECURS.isOn(one) ? IDLE_REVIEWS_IF_RECURRING : IDLE_REVIEWS)
              && evicts.test(one);
        };
    for (int visits = 0; visits < STEP_VISITS_MAX; visits++) {
      boolean hasSpare = idleCount() > all.sizes.kept();
      recentToReview = hasSpare ? Math.min(recentToReview, recent.size()) : 0;
      recurringToReview = hasSpare ? Math.min(recurringToReview, recurring.size()) : 0;
      if (idleCount() <= idleMin || recentToReview + recurringToReview == 0) {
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
    Mark.LISTED.set(partition, false);
    if (!Mark.FRESH.isOn(partition)
        && !Mark.RESIDENT.isOn(partition)
        && partition.isInQueue()
        && !evicts.test(partition)) {
      Mark.LISTED.set(partition, true);
      (Mark.RECURS.isOn(partition) ? recurring : recent).add(partition);
    }
  }

  /** Schedules a visit of the pager at a time, or earlier. */
  void wakeAt(long micros) {
    if (micros != Long.MAX_VALUE && (wakeup == null || micros < wakeupMicros)) {
      Wakeups.cancel(wakeup);
      wakeupMicros = micros;
      wakeup =
          clock.atMicros(
              micros,
              () -> {
                wakeup = null;
                wakePager();
              });
    }
  }

  void retryIn(long micros, Runnable task) {
    var _ = clock.atMicros(commit.nowMicros() + micros, task);
  }
}
