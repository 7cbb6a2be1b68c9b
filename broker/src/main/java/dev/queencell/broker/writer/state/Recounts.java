package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.PagedRows;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.StoredSize;
import dev.queencell.broker.writer.state.PagedChange.Place;
import dev.queencell.broker.writer.state.PagedChange.Remove;
import dev.queencell.broker.writer.state.PagedChange.Resize;
import dev.queencell.broker.writer.state.PagedOut.Recount;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Counts the {@link PagedSums} that a waiting change will leave, before the change is made. This
 * <em>recount</em> scans in steps along the order of last writes. PostgreSQL adds up the partitions
 * whose backlog follows from their own row. The others are read with their cursors, and counted as
 * <em>previews</em>: copies to which the change is applied.
 */
public record Recounts(PagedOut paged) {
  /**
   * One scan of a recount.
   *
   * @param summable selects the partitions that PostgreSQL adds up
   * @param isBacklog all their messages are in the queue's backlog; otherwise none is
   * @param replaying groups that have completed none of those messages
   * @param validUpTo beyond this position, the groups being counted may have other backlogs
   */
  public record Step(
      PagedRows.Summable summable, boolean isBacklog, List<Group> replaying, Position validUpTo) {}

  /** Whether the first waiting change can be made without a further read. */
  public boolean isFirstChangeKnown() {
    return !paged.areSumsInDoubt && first().isKnown();
  }

  /** The change to count next. Sums in doubt are counted like a change of the size estimate. */
  private ChangeOutcome first() {
    return new ChangeOutcome(
        paged,
        paged.areSumsInDoubt ? new Resize(paged.queue.storedSize()) : paged.waiting.first().change);
  }

  /** Begins the recount that is due, unless it is under way; false if none needs a read. */
  public boolean prepare() {
    boolean isDue = paged.areSumsInDoubt || paged.waiting.isFirstIn(WaitingChanges.Phase.WAITING);
    if (!isDue || isFirstChangeKnown()) {
      return false;
    }
    var outcome = first();
    if (outcome.awaitsCleanup()) {
      paged.recount = null;
      return false;
    }
    if (!outcome.isBeingCounted()) {
      var assumed = outcome.assumption();
      paged.recount = new Recount(assumed);
      if (assumed.hasReaderOfAll() && !(assumed.change() instanceof Resize)) {
        paged.recount.after = firstBacklog(laggingGroups().values().stream());
      }
    }
    return true;
  }

  /** The groups that may have a paged-out backlog after the change, with their state then. */
  private Map<Group, PagedGroup> laggingGroups() {
    var assumed = paged.recount.assumption;
    var groups = new LinkedHashMap<>(paged.groups);
    groups.remove(assumed.group());
    if (assumed.change() instanceof Place place) {
      groups.put(assumed.group(), new PlacementPlan(paged, assumed.group(), place).preview());
    }
    groups.values().removeIf(own -> own.backlogAfter().isEnd());
    return groups;
  }

  private static Position firstBacklog(Stream<PagedGroup> groups) {
    return groups.map(PagedGroup::backlogAfter).min(Comparator.naturalOrder()).orElse(Position.END);
  }

  /**
   * Plans the next scan. It adds up what the changing groups replay. In front of their backlogs
   * only the queue's backlog is unknown, so it adds up what the most lagging other group replays.
   */
  public Step nextStep() {
    var recount = paged.recount;
    var lagging = laggingGroups();
    var changing = lagging.keySet().stream().filter(recount.assumption::changesBacklogOf).toList();
    var changingAfter = firstBacklog(changing.stream().map(lagging::get));
    if (!changing.isEmpty()
        && (recount.isNearChanging || recount.after.compareTo(changingAfter) >= 0)) {
      return new Step(
          rewound(changing.stream().map(lagging::get).toList()), true, changing, Position.END);
    }
    var slowest =
        lagging.keySet().stream()
            .filter(group -> !recount.assumption.changesBacklogOf(group))
            .max(Comparator.comparingLong(group -> paged.sums.backlogOf(group).messages()));
    if (slowest.isPresent()) {
      return new Step(rewound(List.of(lagging.get(slowest.get()))), true, List.of(), changingAfter);
    }
    boolean isRead = recount.assumption.hasReaderOfAll();
    long beforeEpoch = isRead || paged.sums.isUnread() ? Long.MAX_VALUE : 0;
    return new Step(
        new PagedRows.Summable(paged.purgedEpoch, beforeEpoch, 0),
        !isRead,
        List.of(),
        changingAfter);
  }

  /** Selects the partitions that the last seek of each group has rewound to their beginning. */
  private PagedRows.Summable rewound(List<PagedGroup> groups) {
    long beforeEpoch = Long.MAX_VALUE;
    long sinceMicros = 0;
    for (var own : groups) {
      var seek = own.lastSeek();
      beforeEpoch = Math.min(beforeEpoch, seek == null ? 0 : seek.epoch());
      sinceMicros = Math.max(sinceMicros, seek == null ? 0 : seek.sinceMicros());
    }
    return new PagedRows.Summable(paged.purgedEpoch, beforeEpoch, sinceMicros);
  }

  /** How the stored bytes are estimated after the change. */
  public StoredSize size() {
    return paged.recount.assumption.change() instanceof Resize(var size)
        ? size
        : paged.queue.storedSize();
  }

  /** Adds the result of a scan: a sum, and previews of the partitions that the sum leaves out. */
  public void add(Step step, PagedRows.Sum sum, List<Partition> previews) {
    var recount = paged.recount;
    if (sum.partitions() > 0 && sum.next().compareTo(step.validUpTo) > 0) {
      recount.isNearChanging = true;
      return;
    }
    var tally =
        new PagedSums.Tally(sum.partitions(), sum.partitions(), sum.messages(), 0, sum.bytes());
    recount.sums.addSummed(tally, step.isBacklog, step.replaying);
    recount.after = sum.next();
    add(previews);
  }

  /** Adds the previews of partitions up to the scan's position. */
  public void add(List<Partition> previews) {
    var recount = paged.recount;
    var group = recount.assumption.group();
    for (var preview : previews) {
      recount.uncounted.remove(preview.id);
      count(preview, 1);
      var cursor = group == null ? null : preview.cursor(group);
      recount.hasConsumed |= cursor != null && PagedOut.hasConsumed(cursor);
    }
    if (paged.areSumsInDoubt) {
      first().countedSums().ifPresent(this::endDoubt);
    }
  }

  private void endDoubt(PagedSums counted) {
    paged.areSumsInDoubt = false;
    paged.replaceSums(counted);
  }

  /** Takes a partition that is about to be paged in out of the recount. */
  public void remove(Partition preview) {
    var recount = paged.recount;
    if (!recount.uncounted.remove(preview.id) && !preview.isAfter(recount.after)) {
      count(preview, -1);
    }
  }

  private void count(Partition preview, int sign) {
    var assumed = paged.recount.assumption;
    var removed = assumed.change() instanceof Remove ? assumed.group() : null;
    paged.recount.sums.count(preview, sign, size(), removed);
  }

  /** Searches all partitions for a group's backlog, and counts all sums again. */
  public void rescan(Group group) {
    paged.of(group).replayAfter = Position.START;
    paged.doubtSums();
  }
}
