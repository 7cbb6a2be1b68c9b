package dev.queencell.broker.writer.state;

import dev.queencell.broker.rule.RetentionPolicy;
import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.store.PagedRows.Order;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.QueueOptions;
import dev.queencell.broker.writer.state.PagedGroup.Placement;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * All that memory knows of a queue's paged-out partitions. Its size does not depend on their
 * number, and the commit that changes it stores it.
 *
 * <p>A subscription, a seek or a purge of the whole queue changes no row of a paged-out partition.
 * It begins a new <em>epoch</em> and is recorded here; a partition of an earlier epoch gets the
 * change when it is read. The sums follow at once where arithmetic can tell them. Otherwise, as
 * after a seek to a time, a <em>recount</em> reads the partitions concerned in steps.
 */
public final class PagedOut {
  /** Shared by the queues that have never paged out a partition, and never changed. */
  static final PagedOut NONE = new PagedOut(null, null);

  /** The request that causes a recount waits so long for the new sums. */
  private static final long RECOUNT_WAIT_MICROS = 3_000_000;

  /**
   * A pop waits for a page of the backlog while fewer partitions are ready than it takes, up to
   * these.
   */
  private static final int READY_WANTED_MAX = 256;

  /** A rule of retention, with the order in which it reaches partitions. */
  public enum Expiry {
    /** Also reaches the partitions that a purge has emptied. */
    AGE(Order.OLDEST_MESSAGE),
    COMPLETION(Order.OLDEST_MESSAGE),
    DISUSE(Order.LAST_USE);

    public final Order order;

    Expiry(Order order) {
      this.order = order;
    }
  }

  public final PagedSums sums = new PagedSums();
  public final PagedReads reads = new PagedReads();
  public final PagedDelays delays;
  public final Map<Group, PagedGroup> groups = new LinkedHashMap<>();

  /** For each rule, the position up to which no partition needs it. */
  public final Map<Expiry, Position> expiresAfter = new EnumMap<>(Expiry.class);

  /** The partitions that were paged in for retention, and may still wait for it. */
  public final List<Partition> expiring = new ArrayList<>(0);

  public long epoch = 1;

  /** The partitions of earlier epochs are empty, whatever their rows say. */
  public long purgedEpoch;

  /** The time of that purge; 0 once retention has seen all its partitions. */
  public long purgedAtMicros;

  /** The time of the newest message that was ever paged out. */
  public long newestMicros;

  /** The partitions that have left since the last {@link PagedRows#countLoaded}. */
  public int unscanned;

  /** No name is longer, or as long and greater. So ascending ids as names need no lookup. */
  String lastName = "";

  /** Null unless a recount is under way. */
  Recount recount;

  private final Queue queue;
  private final OpenCommit commit;
  private final List<Runnable> awaitingRecount = new ArrayList<>(0);

  /** The sums of the partitions up to a position, in the order of their last writes. */
  static final class Recount {
    final PagedSums sums = new PagedSums();
    Position after;
    long awaitedUntilMicros;

    /** The stored bytes are counted too. */
    boolean isWhole;
  }

  PagedOut(Queue queue, OpenCommit commit) {
    this.queue = queue;
    this.commit = commit;
    this.delays = new PagedDelays(queue, commit);
    Stream.of(Expiry.values()).forEach(rule -> expiresAfter.put(rule, Position.END));
  }

  /** Whether the queue has ever paged out a partition. */
  public boolean hasBegun() {
    return queue != null;
  }

  public long count() {
    return sums.stored.partitions();
  }

  /** Whether only a lookup can tell if the queue has a partition. PostgreSQL stores no NUL. */
  public boolean mayHold(String name) {
    return count() > 0
        && !isBeyondLast(name)
        && !queue.partitions.containsKey(name)
        && name.indexOf(0) < 0;
  }

  private boolean isBeyondLast(String name) {
    return name.length() == lastName.length()
        ? name.compareTo(lastName) > 0
        : name.length() > lastName.length();
  }

  /**
   * Pages in those of some partitions that exist, and then runs a task while they are in memory.
   */
  public void lookUp(Collection<String> names, Collection<Long> ids, Runnable then) {
    reads.lookups.add(new PagedReads.Lookup(new ArrayDeque<>(names), new ArrayDeque<>(ids), then));
    commit.pagingDue.add(queue);
  }

  public void list(PagedReads.Listing listing) {
    if (!hasBegun()) {
      listing.then().accept(PagedReads.Page.EMPTY);
    } else {
      reads.listings.add(listing);
      commit.pagingDue.add(queue);
    }
  }

  /** Has the open commit store this state, and the pager review the queue. */
  public void changed() {
    commit.pagingChanged.add(queue);
    commit.pagingDue.add(queue);
  }

  PagedGroup of(Group group) {
    return groups.computeIfAbsent(group, _ -> new PagedGroup());
  }

  /** See {@link PagedGroup#backlogAfter}; the end for null. */
  public Position backlogAfter(Group group) {
    return groups.containsKey(group) ? of(group).backlogAfter : Position.END;
  }

  // Single partitions.

  void add(Partition partition) {
    addToSums(partition, 1);
    noteBacklogs(partition);
    if (partition.firstOffset == partition.nextOffset) {
      rewind(Expiry.DISUSE, partition.usedMicros());
    } else {
      rewind(Expiry.AGE, partition.oldestAtMicros);
      if (!partition.waitsForGroup) {
        rewind(Expiry.COMPLETION, partition.oldestAtMicros);
      }
    }
    lastName = isBeyondLast(partition.name) ? partition.name : lastName;
    newestMicros = Math.max(newestMicros, partition.newestAtMicros);
    delays.lastDueMicros = Math.max(delays.lastDueMicros, partition.lastDueMicros);
    unscanned++;
  }

  void remove(Partition partition) {
    addToSums(partition, -1);
  }

  private void addToSums(Partition partition, int sign) {
    sums.count(partition, sign);
    if (recount != null
        && new Position(partition.writtenMicros(), partition.name).compareTo(recount.after) <= 0) {
      recount.sums.count(partition, sign);
    }
    changed();
  }

  private void noteBacklogs(Partition partition) {
    for (var group : queue.groups.values()) {
      var paged = of(group);
      var cursor = partition.cursor(group);
      paged.hasConsumed |= cursor != null && cursor.wasDelivered() && cursor.passed() >= 0;
      if (partition.pendingFor(group) > 0) {
        paged.backlogAfter = paged.backlogAfter.rewoundTo(partition.writtenMicros());
      }
    }
  }

  private void rewind(Expiry rule, long micros) {
    expiresAfter.put(rule, expiresAfter.get(rule).rewoundTo(micros));
  }

  // Changes of the whole queue.

  /** Places a group's cursors in front of the first messages written since a time. */
  public void place(Group group, Placement.Kind kind, long sinceMicros) {
    if (count() == 0) {
      return;
    }
    var paged = of(group);
    boolean isNewReader = sums.readBy(group).partitions() == 0;
    boolean movesAll = isNewReader || kind != Placement.Kind.SUBSCRIPTION;
    boolean wasCaughtUp = paged.backlogAfter.isEnd();
    boolean skipsAll = sinceMicros > newestMicros;
    boolean changesNoBacklog = skipsAll && wasCaughtUp && sums.hasReaderOfAll();
    paged.add(
        new Placement(
            movesAll && wasCaughtUp && kind == Placement.Kind.SEEK_BACK
                ? Placement.Kind.SEEK
                : kind,
            ++epoch,
            skipsAll ? Long.MAX_VALUE : sinceMicros));
    paged.hasConsumed |= skipsAll && !queue.options.leasesSpans();
    sums.readByGroup.put(group, sums.stored);
    boolean readsAll =
        movesAll && sinceMicros <= expiresAfter.get(Expiry.AGE).micros() && !skipsAll;
    if (readsAll) {
      sums.backlog = sums.stored.unread();
      sums.backlogByGroup.put(group, sums.backlog);
    }
    if (!skipsAll) {
      delays.pageIn(commit.nowMicros());
    }
    readersChanged(readsAll || changesNoBacklog);
  }

  /** Whether a seek to a time repeats a message that a group has completed. */
  public boolean isPast(Group group, long sinceMicros) {
    return sums.readBy(group).messages() > sums.backlogOf(group).messages()
        && sinceMicros <= newestMicros
        && sinceMicros < of(group).backlogAfter.micros();
  }

  void removeGroup(Group group) {
    var paged = groups.remove(group);
    if (paged == null) {
      return;
    }
    sums.readByGroup.remove(group);
    sums.backlogByGroup.remove(group);
    boolean isUnread = sums.readByGroup.isEmpty();
    if (isUnread) {
      sums.backlog = sums.stored.unread();
    }
    readersChanged(isUnread || (paged.backlogAfter.isEnd() && sums.hasReaderOfAll()));
  }

  private void readersChanged(boolean areSumsTrue) {
    rewind(Expiry.COMPLETION, expiresAfter.get(Expiry.AGE).micros());
    epoch++;
    if (!areSumsTrue || recount != null) {
      beginRecount(false);
    }
    changed();
  }

  /** Empties the partitions; returns the number of their messages. */
  public long purge() {
    long messages = sums.stored.messages();
    if (messages > 0) {
      purgedEpoch = ++epoch;
      purgedAtMicros = commit.nowMicros();
      sums.purge();
      groups.values().forEach(paged -> paged.backlogAfter = Position.END);
      endRecount();
    }
    return messages;
  }

  /**
   * Follows the queue's new options: retention may be due, and transaction keys count otherwise.
   */
  public void optionsChanged(QueueOptions before) {
    if (count() > 0) {
      if ((before.dedupWindowSeconds() > 0) != (queue.options.dedupWindowSeconds() > 0)
          || RetentionPolicy.of(before).hashSeconds() != queue.retention.hashSeconds()) {
        beginRecount(true);
      }
      if (Visibility.delayMicros(queue.options) < Visibility.delayMicros(before)) {
        // A cursor defers only the messages whose own delay is longer than the queue's.
        delays.pageIn(commit.nowMicros());
      }
      touchLaggingGroups();
      changed();
    }
  }

  // The recount.

  /** Begins to count the backlogs anew; if {@code isWhole}, all sums and from all partitions. */
  public void beginRecount(boolean isWhole) {
    var next = new Recount();
    next.isWhole = isWhole || (recount != null && recount.isWhole);
    next.awaitedUntilMicros = commit.nowMicros() + RECOUNT_WAIT_MICROS;
    next.after =
        next.isWhole || !sums.hasReaderOfAll()
            ? Position.START
            : groups.values().stream()
                .map(paged -> paged.backlogAfter)
                .min(Comparator.naturalOrder())
                .orElseThrow();
    recount = next;
    // A read that is under way belongs to the recount before.
    epoch++;
    if (next.after.isEnd()) {
      recount(PagedReads.Page.EMPTY);
    }
    changed();
  }

  /** After which partition the recount goes on; null without a recount. */
  public Position recountAfter() {
    return recount == null ? null : recount.after;
  }

  public void recount(PagedReads.Page page) {
    for (var partition : page.partitions()) {
      recount.sums.count(partition, 1);
      noteBacklogs(partition);
    }
    if (page.next() == null) {
      sums.takeBacklogs(recount.sums);
      sums.stored = recount.isWhole ? recount.sums.stored : sums.stored;
      endRecount();
    } else {
      recount.after = page.next();
      if (!isRecountAwaited()) {
        releaseWaiting();
      }
    }
  }

  private void endRecount() {
    recount = null;
    releaseWaiting();
    changed();
  }

  public boolean isRecountAwaited() {
    return recount != null && commit.nowMicros() < recount.awaitedUntilMicros;
  }

  /** Runs a task once a recount that {@link #isRecountAwaited} is over, or has taken too long. */
  public void afterRecount(Runnable task) {
    awaitingRecount.add(task);
  }

  /** Lets the requests go on that wait for the recount. */
  public void releaseWaiting() {
    if (recount != null) {
      recount.awaitedUntilMicros = 0;
    }
    awaitingRecount.forEach(commit::later);
    awaitingRecount.clear();
  }

  // Pops.

  /**
   * Asks for the next page of a group's backlog if a pop for so many partitions needs it; true
   * while a page is on its way.
   */
  public boolean pagesInFor(Group group, int partitions) {
    var paged = groups.get(group);
    if (paged == null || paged.wantsPage) {
      return paged != null;
    }
    boolean isDue =
        lacksReady(group, partitions) || group.lastPagedIn == null || !group.lastPagedIn.inReady;
    if (isDue
        && !paged.backlogAfter.isEnd()
        && !group.seeding
        && !queue.options.paused().pops()
        && queue.idle.admitsPage()) {
      paged.wantsPage = true;
      commit.pagingDue.add(queue);
    }
    return paged.wantsPage;
  }

  /** The same; true if the pop is to take nothing before that page has come. */
  public boolean holdsPop(Group group, int partitions) {
    return pagesInFor(group, partitions)
        && !of(group).foundNothing
        && lacksReady(group, partitions);
  }

  private static boolean lacksReady(Group group, int partitions) {
    return group.readyCount() < Math.min(partitions, READY_WANTED_MAX);
  }

  /** Marks the groups with a paged-out backlog for the next match. */
  public void touchLaggingGroups() {
    groups.forEach(
        (group, paged) -> {
          if (!paged.backlogAfter.isEnd()) {
            group.consumers.touch(null);
          }
        });
  }
}
