package dev.queencell.broker.writer.paging;

import dev.queencell.broker.rule.RetentionPolicy;
import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.QueueOptions;
import dev.queencell.broker.store.StoredSize;
import dev.queencell.broker.writer.paging.PagedGroup.Placement;
import dev.queencell.broker.writer.state.Group;
import dev.queencell.broker.writer.state.PagedTotals;
import dev.queencell.broker.writer.state.Queue;

/**
 * Applies a change of a whole queue to its {@link PagedQueue} partitions, without writing their
 * rows. If arithmetic can't tell the new sums, a {@link Recount} follows.
 */
public record PagedChanges(PagedQueue paged) {
  public static PagedChanges of(Queue queue) {
    return new PagedChanges(PagedQueue.of(queue));
  }

  /** Applies a seek; one that {@code neverSkips} moves no cursor forward. */
  public void seek(Group group, long sinceMicros, boolean neverSkips) {
    place(group, neverSkips ? Placement.Kind.SEEK_BACK : Placement.Kind.SEEK, sinceMicros);
  }

  /** Places a group's cursors in front of the first messages written since a time. */
  void place(Group group, Placement.Kind kind, long sinceMicros) {
    var plan = new PlacementPlan(paged, group, kind, sinceMicros);
    if (plan.changesNothing) {
      return;
    }
    var sums = paged.sums;
    boolean changesBacklog = plan.changesBacklog();
    boolean hadDeferred = paged.hasDeferred(group);
    var own = paged.of(group);
    plan.addTo(own, paged.beginEpoch());
    own.hasConsumed |= plan.skipsAll && !paged.queue.options.leasesSpans();
    sums.readAll(group);
    if (hadDeferred) {
      searchOutdatedRows();
    }
    if (!plan.skipsAll) {
      paged.searchJobsToDefer();
    }
    if (changesBacklog) {
      var backlog = plan.backlog();
      sums.backlogByGroup.put(
          group, backlog.orElse(sums.backlogAtMost(sums.backlogOf(group).open())));
      followBacklogOfGroup(backlog.isPresent(), hadDeferred);
    }
    paged.readersChanged();
  }

  /** Forgets a group that is being deleted. */
  void remove(Group group) {
    if (!paged.hasBegun()) {
      return;
    }
    var sums = paged.sums;
    boolean changesBacklog =
        sums.readBy(group).partitions() > 0
            && !(paged.isCaughtUp(group) && sums.hasReaderOfAllBeside(group));
    boolean hadDeferred = paged.hasDeferred(group);
    if (hadDeferred) {
      searchOutdatedRows();
    }
    paged.groups.remove(group);
    sums.remove(group);
    if (changesBacklog) {
      followBacklogOfGroup(true, hadDeferred);
    }
    paged.readersChanged();
  }

  private void followBacklogOfGroup(boolean isKnown, boolean hadDeferred) {
    var sums = paged.sums;
    boolean isDerived = isKnown && (!hadDeferred || sums.deriveOutliving()) && sums.deriveBacklog();
    if (!isDerived) {
      sums.backlog = sums.backlogAtMost(PagedTotals.Open.NONE);
    }
    if (!isDerived || paged.isCounting()) {
      paged.beginRecount(false);
    }
  }

  /** Follows another estimate of the stored bytes. */
  private void resize(StoredSize before, StoredSize size) {
    var stored = paged.sums.stored;
    long span = paged.spanMicrosMax;
    long addedBytes =
        size.overheadBytes(stored.segments(), stored.messages(), span)
            - before.overheadBytes(stored.segments(), stored.messages(), span);
    boolean isExact = size.ignoresSpan(span) && before.ignoresSpan(span);
    if (size.equals(before) || (isExact && addedBytes == 0)) {
      return;
    }
    paged.sums.stored = stored.withBytes(Math.max(0, stored.bytes() + addedBytes));
    if (!isExact
        || paged.isCounting()
        || !paged.groups.keySet().stream().allMatch(paged::isCaughtUp)
        || !paged.sums.deriveBacklog()) {
      paged.beginRecount(true);
    }
  }

  /** Searches all partitions for a group's backlog, and counts it again. */
  void rescan(Group group) {
    paged.of(group).replayAfter = Position.START;
    paged.beginRecount(false);
  }

  /** Empties the partitions; returns the number of their messages. */
  public long purge() {
    long messages = paged.sums.retained();
    if (messages > 0) {
      searchOutdatedRows();
      paged.purgedEpoch = paged.beginEpoch();
      paged.purgedAtMicros = paged.nowMicros();
      paged.sums.purge();
      paged.groups.values().forEach(PagedGroup::clearBacklog);
      paged.endRecount();
    }
    return messages;
  }

  /** Follows the queue's new options, by which messages may be due or expire sooner. */
  public void optionsChanged(QueueOptions before) {
    if (paged.count() > 0) {
      resize(RetentionPolicy.of(before).storedSize(before), paged.queue.storedSize());
      var options = paged.queue.options;
      if (Visibility.delayMicros(options) < Visibility.delayMicros(before)
          || (options.leasesSpans() && !options.equals(before))
          || options.partitionRate() != before.partitionRate()
          || options.partitionRateSeconds() < before.partitionRateSeconds()) {
        paged.groups.values().forEach(PagedGroup::forgetDueTimes);
        // A cursor defers only the jobs whose own delay is longer than the queue's.
        paged.searchJobsToDefer();
        paged.resumedEpoch = paged.beginEpoch();
      }
      if (paged.queue.retention.allSeconds() != RetentionPolicy.of(before).allSeconds()) {
        searchOutdatedRows();
      }
      paged.touchLaggingGroups();
      paged.changed();
    }
  }

  private void searchOutdatedRows() {
    if (paged.hasDeferred()) {
      paged.outdatedAfter = Position.START;
      paged.discardRead();
    }
  }
}
