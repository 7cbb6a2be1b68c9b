package dev.queencell.broker.writer.paging;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.rule.RetentionPolicy;
import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.StoredSize;
import dev.queencell.broker.writer.paging.PagedGroup.Placement;
import dev.queencell.broker.writer.paging.PagedGroup.Placement.Kind;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Tally;

/**
 * Applies a subscription, seek, purge, group deletion or change of options to a queue's paged-out
 * partitions, without rewriting their rows. Say a group seeks to the end of a million partitions.
 * This only records the seek in the {@link PagedQueue} under a new epoch, and sets the group's
 * backlog to zero; {@code PartitionRead} moves each cursor when its partition is next built. A seek
 * to noon leaves an unknown backlog, so an upper bound stands in until a {@link Recount} ends.
 */
record PagedChanges(PagedQueue paged) {

  /** Places a group's cursors in front of the first messages written since a time. */
  void place(Group group, Kind asked, long sinceMicros) {
    long partitionsRead = paged.sums.readBy(group).partitions();
    boolean isBack = asked == Kind.SEEK_BACK;
    boolean skipsAll = sinceMicros > paged.newestMicros;
    boolean onlyAddsCursors = asked == Kind.SUBSCRIPTION || (isBack && skipsAll);
    if (paged.count() == 0 || (onlyAddsCursors && partitionsRead == paged.count())) {
      return;
    }
    // If the group has no cursor, or seeks back from the end, every cursor moves: a plain seek.
    var kind = partitionsRead == 0 || (isBack && paged.isCaughtUp(group)) ? Kind.SEEK : asked;
    // Unlike a seek to the end, a seek to a time behind all messages keeps the scheduled jobs.
    long startMicros = skipsAll && !paged.hasDeferred(group) ? Long.MAX_VALUE : sinceMicros;
    apply(group, new Placement(kind, paged.beginEpoch(), startMicros), skipsAll);
  }

  /** Records a placement, and derives the group's new backlog, or starts a recount. */
  private void apply(Group group, Placement placement, boolean skipsAll) {
    var sums = paged.sums;
    // A caught-up group that skips all changes no backlog, unless some partition had no reader: its
    // messages have counted as the queue's backlog, and the group now completes them.
    boolean changesBacklog = !(skipsAll && paged.isCaughtUp(group) && sums.hasReaderOfAll());
    boolean hadDeferred = paged.hasDeferred(group);
    boolean mayKeepDeferred = hadDeferred && !endsAllDeferred(placement);
    record(group, placement, mayKeepDeferred);
    // In a queue that leases single messages, skipping messages counts as consuming them.
    paged.of(group).hasConsumed |= skipsAll && group.delivery() != SPAN;
    sums.readByGroup.put(group, sums.stored);
    sums.outlivingByGroup.put(group, sums.outliving);
    if (hadDeferred) {
      searchOutdatedRows();
    }
    if (!skipsAll) {
      paged.searchJobsToDefer(); // A cursor may now stand before a job that is not due.
    }
    if (changesBacklog) {
      boolean isAllBacklog = readsAll(placement) && !mayKeepDeferred;
      // After record, a group is caught up only if the placement has left it nothing to read.
      boolean isKnown = isAllBacklog || paged.isCaughtUp(group);
      var known = isAllBacklog ? sums.stored.unread() : Tally.NONE;
      var atMost = sums.backlogAtMost(sums.backlogOf(group).open());
      sums.backlogByGroup.put(group, isKnown ? known : atMost);
      followBacklogOfGroup(isKnown, hadDeferred);
    }
    paged.readersChanged();
  }

  private void record(Group group, Placement placement, boolean mayKeepDeferred) {
    var own = paged.of(group);
    if (placement.kind() == Kind.SEEK_BACK && !paged.sums.readsAll(group)) {
      // A seek back takes a missing cursor to be at the start, so first create those at its time.
      var first = new Placement(Kind.SUBSCRIPTION, placement.epoch(), placement.sinceMicros());
      own.add(first, paged.hasOutdatedRows());
    } else if (placement.kind() == Kind.SEEK && !mayKeepDeferred) {
      own.clearBacklog(); // The old backlog is void; add() sets the bounds of the new one.
    }
    own.add(placement, paged.hasOutdatedRows());
  }

  /** Whether a placement skips all deferred messages, or redelivers all from their segments. */
  private boolean endsAllDeferred(Placement placement) {
    return placement.sinceMicros() == Long.MAX_VALUE
        ? placement.kind() == Kind.SEEK
        : readsAll(placement) && paged.sums.outliving() == 0;
  }

  /**
   * Whether a seek goes before all paged-out messages. Retention's walk by age goes by each
   * partition's oldest message, so none is older than that walk's position.
   */
  private boolean readsAll(Placement placement) {
    return placement.isSeek()
        && placement.sinceMicros() != Long.MAX_VALUE
        && placement.sinceMicros() <= paged.expiresAfter.get(PagedQueue.Expiry.AGE).micros();
  }

  /** Takes a deleted group out of the totals; the queue's backlog may change with it. */
  void remove(Group group) {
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
      followBacklogOfGroup(/* isKnown= */ true, hadDeferred);
    }
    paged.readersChanged();
  }

  /** Derives the queue's totals from its groups', or recounts if they don't determine them. */
  private void followBacklogOfGroup(boolean isKnown, boolean hadDeferred) {
    var sums = paged.sums;
    boolean isDerived = isKnown && (!hadDeferred || sums.deriveOutliving()) && sums.deriveBacklog();
    if (!isDerived) {
      sums.backlog = sums.backlogAtMost(Tally.Open.NONE);
    }
    if (!isDerived || paged.isCounting()) { // A recount under way has counted the old state.
      paged.beginRecount(Recount.Scope.BACKLOGS);
    }
  }

  /**
   * Adjusts the stored bytes when new options change the estimated overhead of messages. If that
   * depends on each partition's time span, the sums can't give it exactly, and a recount follows.
   */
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
        || !paged.laggingGroups().isEmpty() // The bytes of their backlogs can't be derived.
        || !paged.sums.deriveBacklog()) {
      paged.beginRecount(Recount.Scope.BYTES);
    }
  }

  long purge() {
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

  void optionsChanged(QueueOptions before) {
    if (paged.count() > 0) {
      resize(RetentionPolicy.of(before).storedSize(before), paged.queue.storedSize());
      var options = paged.queue.options();
      // These changes may end a delay, a backoff or a rate limit sooner than the rows say.
      if (Visibility.delayMicros(options) < Visibility.delayMicros(before)
          || (options.delivery() == SPAN && !options.equals(before))
          || options.delivery() != before.delivery()
          || options.partitionRate() != before.partitionRate()
          || options.partitionRateSeconds() < before.partitionRateSeconds()) {
        paged.groups.values().forEach(PagedGroup::forgetDueTimes);
        // A cursor defers only the jobs whose own delay is longer than the queue's.
        paged.searchJobsToDefer();
        long epoch = paged.beginEpoch(); // A changed retry delay ends all earlier backoffs.
        paged.resumedEpoch = options.hasBackoffOf(before) ? paged.resumedEpoch : epoch;
      }
      if (paged.queue.retention().allSeconds() != RetentionPolicy.of(before).allSeconds()) {
        searchOutdatedRows();
      }
      paged.wakeLaggingGroups();
      paged.changed();
    }
  }

  /** Starts a walk that cleans up the rows of deferred messages which this change has outdated. */
  private void searchOutdatedRows() {
    if (paged.hasDeferred()) {
      paged.outdatedAfter = Position.START;
      paged.discardRead();
    }
  }
}
