package dev.queencell.broker.writer.paging;

import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.PagedRows.Order;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.writer.paging.PagedGroup.Placement.Kind;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.PagedOut;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.retention.Appointment;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import dev.queencell.broker.writer.retention.UpgradeGrace;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Stands in memory for all of a queue's paged-out (database-only) partitions. Its totals give the
 * queue's size and backlogs without a read. Its positions tell delivery and retention where in an
 * index to search for partitions that need them, without a full scan.
 *
 * <p>A queue has {@link #NONE} until its first page-out; from then on it {@link #hasBegun}. Each
 * page-out calls {@link #add}, which rewinds the positions to the partition, and each page-in calls
 * {@link #remove}. Changes of the whole queue, such as a seek, go to {@link PagedChanges}.
 */
public final class PagedQueue implements PagedOut {
  /** Shared by the queues that have never paged out a partition, and never changed. */
  public static final PagedQueue NONE = new PagedQueue(null, null);

  private static final PagedGroup NO_BACKLOG = new PagedGroup(); // Shared, and never changed.

  /** A retention rule, with the index order in which paged-out partitions are scanned for it. */
  enum Expiry {
    /** Deletes old messages. Also reaches the partitions that a purge has emptied. */
    AGE(Order.OLDEST_MESSAGE),
    /** Deletes the messages that all groups have completed. */
    COMPLETION(Order.OLDEST_MESSAGE),
    /** Deletes the empty partitions that nobody uses. */
    DISUSE(Order.LAST_USE),
    /** Deletes those that {@link #DISUSE} has spared, since a group pops them by name. */
    LONG_DISUSE(Order.LAST_USE);

    final Order order;

    Expiry(Order order) {
      this.order = order;
    }
  }

  final PagedSums sums = new PagedSums();

  final PagedReads reads = new PagedReads(); // The waiting reads, and the one under way.
  final SequencedMap<Group, PagedGroup> groups = new LinkedHashMap<>();

  /** For each rule, the position up to which no partition needs it. */
  final Map<Expiry, Position> expiresAfter = new EnumMap<>(Expiry.class);

  /** The partitions that were paged in for retention, and may still wait for it. */
  final List<Partition> expiring = new ArrayList<>(0);

  /** Up to here, in the order of due times, no partition has a delayed backlog. */
  Position dueAfter = Position.END;

  /** A pop waits for the page after {@link #dueAfter}. */
  boolean isDuePageAwaited;

  /** Where the search for jobs that cursors have yet to defer goes on, by last due time. */
  Position undeferredAfter = Position.END;

  /** Where the search for outdated rows of deferred messages goes on, by last due time. */
  Position outdatedAfter = Position.END;

  /** The number of the last change of the whole queue; a partition is paged out under it. */
  long epoch = 1;

  /** The partitions of earlier epochs are empty, whatever their rows say. */
  long purgedEpoch;

  /** The time of that purge; 0 once retention has seen all its partitions. */
  long purgedAtMicros;

  /** New options have ended the retry backoffs in the partitions of earlier epochs. */
  long resumedEpoch;

  long newestMicros; // The time of the newest message that was ever paged out.

  /** Page-outs since {@link PagedRows#countLoaded} last ran, which keeps tenant loads fast. */
  int unscanned;

  /** The greatest name, by length and then text. Greater ones, like rising ids, need no lookup. */
  String lastName = "";

  /** The widest age range of a paged-out partition's messages, for estimates of stored size. */
  long spanMicrosMax;

  /** The most cursors with which a partition was ever paged out. */
  int cursorsMax;

  /**
   * How many partitions were paged out with a pushed message still to complete; the plan limits
   * such partitions. Which ones is not stored, so any that returns unfinished counts as one.
   */
  int withWork;

  Recount recount; // Null unless one is under way.

  final Queue queue;
  private final OpenCommit commit;

  PagedQueue(Queue queue, OpenCommit commit) {
    this.queue = queue;
    this.commit = commit;
    Stream.of(Expiry.values()).forEach(rule -> expiresAfter.put(rule, Position.END));
  }

  public static PagedQueue of(Queue queue) {
    return (PagedQueue) queue.pagedOut();
  }

  /** Estimates a partition's most cursors: one for each subscriber, plus those of pops by name. */
  static int cursorsEach(Queue queue) {
    return Math.min(
        queue.groups.size(), queue.filled.subscribers().size() + Math.max(1, of(queue).cursorsMax));
  }

  public long purgedEpoch() {
    return purgedEpoch;
  }

  @Override
  public boolean hasBegun() {
    return queue != null;
  }

  @Override
  public PagedOut.Totals totals() {
    return sums;
  }

  @Override
  public long newestMicros() {
    return newestMicros;
  }

  @Override
  public boolean hasConsumed(Group group) {
    return peek(group).hasConsumed;
  }

  @Override
  public boolean isReading() {
    return reads.isUnderWay || !reads.lookups.isEmpty() || !reads.listings.isEmpty();
  }

  @Override
  public int withWork() {
    return withWork;
  }

  @Override
  public boolean hasOutdatedRows() {
    return !outdatedAfter.isEnd();
  }

  @Override
  public boolean mayHold(String name) {
    return count() > 0
        && !isBeyondLast(name)
        && !queue.partitions.containsKey(name)
        && name.indexOf(0) < 0; // No stored name contains a NUL.
  }

  private boolean isBeyondLast(String name) {
    return name.length() == lastName.length()
        ? name.compareTo(lastName) > 0
        : name.length() > lastName.length();
  }

  @Override
  public void lookUp(Collection<String> names, Collection<Long> ids, Runnable then) {
    reads.lookups.add(new PagedReads.Lookup(new ArrayDeque<>(names), new ArrayDeque<>(ids), then));
    queue.activity.wakePager();
  }

  /** Queues a request for one page of partitions, which are not paged in. */
  public void list(PagedReads.Request request, Consumer<PagedReads.Page> then) {
    if (!hasBegun()) {
      then.accept(PagedReads.Page.EMPTY);
    } else {
      reads.listings.add(new PagedReads.Waiting(request, then));
      queue.activity.wakePager();
    }
  }

  /** Marks this state for the open commit, and the queue for the pager. */
  void changed() {
    withWork = (int) Math.min(withWork, sums.backlog().partitions()); // Work implies a backlog.
    if (!queue.charge.isReleased()) {
      commit.addWhenClosing(queue, rows -> rows.paging.states.add(PagingState.toRow(this)));
    }
    queue.activity.wakePager();
  }

  long nowMicros() {
    return commit.nowMicros();
  }

  PagedGroup of(Group group) {
    return groups.computeIfAbsent(group, _ -> new PagedGroup());
  }

  private PagedGroup peek(Group group) {
    return groups.getOrDefault(group, NO_BACKLOG); // Only for reading, as it may be shared.
  }

  /**
   * Forgets the groups without a subscription that read no paged-out partition. Every read and
   * every stored state would pay for them. Call this only between reads.
   */
  void forgetGroupsThatReadNone() {
    for (var all = groups.entrySet().iterator(); all.hasNext(); ) {
      var entry = all.next();
      var group = entry.getKey();
      if (!group.isRegistered()
          && sums.readBy(group).partitions() == 0
          && entry.getValue().placements.isEmpty()) {
        all.remove();
        sums.remove(group);
      }
    }
  }

  boolean isCaughtUp(Group group) {
    return backlogAfter(group).isEnd();
  }

  List<Group> laggingGroups() {
    return groups.keySet().stream().filter(group -> !isCaughtUp(group)).toList();
  }

  @Override
  public Position backlogAfter(Group group) {
    return peek(group).backlogAfter();
  }

  /** Whether a group may have a due message in one of the partitions. */
  public boolean hasReadyBacklog(Group group) {
    return !peek(group).ready.after().isEnd();
  }

  /** The epoch of a group's last subscription or seek; 0 for none. */
  public long lastPlacedEpoch(Group group) {
    var placements = peek(group).placements;
    return placements.isEmpty() ? 0 : placements.getLast().epoch();
  }

  /** Whether a cursor may be past a message written since a time, so a seek must search for it. */
  public boolean mayHavePassed(Group group, long sinceMicros) {
    return sinceMicros < Math.min(peek(group).passedBeforeMicros, newestMicros + 1);
  }

  /** Selects the partitions that this search may skip, as the group is not past that time there. */
  public PagedRows.Summable notPassed(Group group, long sinceMicros) {
    var seek = of(group).lastSeek();
    var none = new PagedRows.Summable(purgedEpoch, /* beforeEpoch= */ 0, 0);
    // A last seek to that time or before ensures this in all partitions that were paged out then.
    // One to a later time ensures it only in those that have no message older than its own time.
    return seek == null
        ? none
        : new PagedRows.Summable(
            purgedEpoch, seek.epoch(), seek.sinceMicros() <= sinceMicros ? 0 : seek.sinceMicros());
  }

  @Override
  public boolean isCounting() {
    return recount != null;
  }

  @Override
  public long backlogAtLeast() {
    return (isCounting() ? recount.counted : sums).backlog.messages();
  }

  /** Starts a recount. One under way starts over, with the wider of the two scopes. */
  void beginRecount(Recount.Scope scope) {
    recount =
        new Recount(
            this, isCounting() && recount.scope.compareTo(scope) > 0 ? recount.scope : scope);
    discardRead();
  }

  void endRecount() {
    recount = null;
    queue.size.recountSoon();
    changed();
  }

  /** Returns an epoch that is later than those of all partitions that are paged out now. */
  long beginEpoch() {
    discardRead();
    return ++epoch;
  }

  void discardRead() {
    reads.isDiscarded = true;
    changed();
  }

  /** Whether a seek by time must wait: the placements are full, and outdated rows need them. */
  public boolean awaitsCleanup(Group group) {
    return hasOutdatedRows() && peek(group).isFull();
  }

  @Override
  public void readersChanged() {
    if (hasBegun()) {
      // Other messages may count as completed now, and none is older than the position of AGE.
      rewind(Expiry.COMPLETION, expiresAfter.get(Expiry.AGE).micros());
      discardRead();
    }
  }

  @Override
  public void searchJobsToDefer() {
    if (count() > 0 && queue.jobsOptions().defersJobsIn(QueueOptions.DEFAULT_PARTITION)) {
      // If a wrong wall clock made an outage seem longer, earlier delays end later by that excess.
      long excessMicros = LongStream.of(commit.timeline().excesses()).max().orElse(0);
      undeferredAfter = Position.before(nowMicros() - excessMicros);
      discardRead();
    }
  }

  @Override
  public void subscribe(Group group) {
    new PagedChanges(this).place(group, Kind.SUBSCRIPTION, group.startMicros());
  }

  /** Applies a seek; one that {@code neverSkips} moves no cursor forward. */
  public void seek(Group group, long sinceMicros, boolean neverSkips) {
    new PagedChanges(this).place(group, neverSkips ? Kind.SEEK_BACK : Kind.SEEK, sinceMicros);
  }

  @Override
  public void forget(Group group) {
    if (hasBegun()) {
      new PagedChanges(this).remove(group);
      // The deleted group may be the one for which empty partitions were spared.
      rewind(Expiry.DISUSE, expiresAfter.get(Expiry.LONG_DISUSE).micros());
    }
  }

  @Override
  public void optionsChanged(QueueOptions before) {
    new PagedChanges(this).optionsChanged(before);
  }

  @Override
  public void convert(Group group) {
    if (count() > 0 && groups.containsKey(group)) {
      of(group).convertedEpoch = beginEpoch();
      of(group).forgetDueTimes();
      searchJobsToDefer();
    }
  }

  @Override
  public long purge() {
    return new PagedChanges(this).purge();
  }

  @Override
  public void lostDeadLetter(long partitionId) {
    if (reads.isUnderWay) {
      reads.outdated.add(partitionId);
    }
  }

  /** When retention next needs one of the partitions. */
  public long expiryMicros(RetentionSchedule retention) {
    long micros = Long.MAX_VALUE;
    if (count() > 0) {
      micros = UpgradeGrace.endMicros(queue);
      for (var rule : Expiry.values()) {
        micros = Math.min(micros, reachesMicros(retention, rule, expiresAfter.get(rule)));
      }
    }
    return micros;
  }

  /** When a partition at a position is due under a rule; {@code Long.MAX_VALUE} for never. */
  long reachesMicros(RetentionSchedule retention, Expiry rule, Position position) {
    if (position.isEnd()) {
      return Long.MAX_VALUE;
    }
    if (rule.order == Order.LAST_USE) {
      return commit.timeline().ageFrom(position.micros())
          + retention.cleanupMicros(queue, rule == Expiry.LONG_DISUSE);
    }
    if (rule == Expiry.AGE && position.micros() <= purgedAtMicros) {
      return 0; // The segments of a purged partition can be deleted at once.
    }
    int seconds =
        rule == Expiry.AGE ? queue.retention().allSeconds() : queue.retention().completedSeconds();
    return retention.expiryMicros(position.micros(), seconds);
  }

  /** Counts a partition that is paged out; true if some group may have a due message there. */
  public boolean add(Partition partition) {
    withWork += Mark.HAS_WORK.isOn(partition) ? 1 : 0;
    addToSums(partition, 1);
    noteConsumed(partition);
    if (partition.isLogEmpty()) {
      rewind(Expiry.DISUSE, partition.usedMicros());
    } else {
      rewind(Expiry.AGE, partition.oldestAtMicros());
      if (!Appointment.waitsForGroup(partition)) { // Else its oldest message is not completed.
        rewind(Expiry.COMPLETION, partition.oldestAtMicros());
      }
    }
    lastName = isBeyondLast(partition.name) ? partition.name : lastName;
    newestMicros = Math.max(newestMicros, partition.newestAtMicros());
    spanMicrosMax = Math.max(spanMicrosMax, partition.spanMicros());
    cursorsMax = Math.max(cursorsMax, partition.cursors().length);
    unscanned++;
    return notePositions(partition);
  }

  /** Subtracts a partition that is paged in. The positions stay, since they are lower bounds. */
  public void remove(Partition partition) {
    if (withWork > 0 && !partition.isFinished()) {
      withWork--;
      IdlePartitions.of(queue).setWork(partition, true);
    }
    addToSums(partition, -1);
  }

  private void addToSums(Partition partition, int sign) {
    sums.count(partition, sign);
    if (isCounting()) {
      recount.correctIfScanned(partition, sign);
    }
    changed();
  }

  /** Notes the groups that have completed a delivered message in a partition. */
  void noteConsumed(Partition partition) {
    for (var cursor : partition.cursors()) {
      of(cursor.group).hasConsumed |= cursor.status().wasDelivered() && cursor.passed() >= 0;
    }
  }

  /** Rewinds the groups' positions to a leaving partition; true if a message may be due there. */
  private boolean notePositions(Partition partition) {
    boolean isReady = false;
    long dueMicros = BuiltPartition.dueMicros(partition, nowMicros());
    boolean isNeverDue = dueMicros == 0;
    dueAfter = isNeverDue ? dueAfter : dueAfter.rewoundTo(dueMicros);
    for (var group : partition.readers()) {
      var own = of(group);
      var cursor = partition.cursor(group);
      boolean hasPassedStored = cursor != null && cursor.passed() >= partition.firstOffset();
      if (hasPassedStored) {
        own.passedBeforeMicros = Math.max(own.passedBeforeMicros, partition.newestAtMicros() + 1);
      }
      boolean isUnread = cursor == null && partition.pendingFor(group) > 0;
      if (isUnread) {
        isReady |= own.addBacklog(partition, /* isDelayed= */ false);
      } else if (cursor != null && cursor.hasPending()) {
        isReady |= noteBacklog(cursor, dueMicros);
      }
    }
    return isReady;
  }

  /** Rewinds the bounds for what is due, and {@code delayedAfter} for the rest; true if any is. */
  private boolean noteBacklog(GroupCursor cursor, long partitionDueMicros) {
    var own = of(cursor.group);
    boolean isReady = false;
    if (cursor.undelivered() > 0) {
      isReady |= own.addBacklog(cursor.partition, cursor.times().isDelayed());
    }
    if (cursor.times().isDeferralRefused()) { // Its next job found no storage, so try again.
      undeferredAfter = undeferredAfter.rewoundTo(cursor.partition.lastDueMicros());
    }
    if (cursor.openCount() > cursor.waitingCount()) {
      isReady |=
          own.addBacklog(cursor.partition, cursor.times().blockedUntilMicros() > nowMicros());
    }
    if (cursor.waitingCount() > 0) {
      own.addBacklog(cursor.partition, /* isDelayed= */ true);
      own.waitingAfter = own.waitingAfter.rewoundTo(partitionDueMicros);
      // If this message is due before the one that the group's status names, that one is dropped.
      Lap.of(cursor.group).samples.pagedOutUntil(cursor.times().nextWaitingDueMicros());
    }
    return isReady;
  }

  /** Starts a new search and a recount if the sums have a backlog that no search has found. */
  void searchAgainIfMissed(Group group) {
    if (hasBegun() && isCaughtUp(group) && !isCounting() && sums.backlogOf(group).messages() > 0) {
      // A tenant's move to another broker shifts times, and can reorder those around a clock step.
      of(group).addWrittenSince(0);
      beginRecount(Recount.Scope.BACKLOGS);
    }
  }

  void rewind(Expiry rule, long micros) {
    expiresAfter.put(rule, expiresAfter.get(rule).rewoundTo(micros));
  }

  boolean awaitsPagesFor(Group group) {
    return peek(group).wantedWindowSize > 0;
  }

  @Override
  public boolean hasDelayedBacklog(Group group) {
    return peek(group).hasDelayedBacklog();
  }

  /** When the next delayed backlog falls due; {@code Long.MAX_VALUE} for never. */
  public long dueMicros() {
    return hasDeferred() || groups.values().stream().anyMatch(PagedGroup::hasDelayedBacklog)
        ? dueAfter.micros()
        : Long.MAX_VALUE;
  }

  void wakeLaggingGroups() {
    laggingGroups().forEach(group -> group.consumers.wakeQueueWidePops());
  }
}
