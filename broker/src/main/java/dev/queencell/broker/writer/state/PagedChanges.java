package dev.queencell.broker.writer.state;

import dev.queencell.broker.rule.RetentionPolicy;
import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.QueueOptions;
import dev.queencell.broker.writer.state.PagedGroup.Placement;
import dev.queencell.broker.writer.state.PagedOut.Expiry;

/**
 * Applies a change of a whole queue to its {@link PagedOut} partitions, without writing their rows.
 * The sums follow at once where arithmetic can tell them, and else by {@link Recounts}.
 */
public record PagedChanges(PagedOut paged) {

  /** Places a group's cursors in front of the first messages written since a time. */
  public void place(Group group, Placement.Kind kind, long sinceMicros) {
    long read = paged.sums.readBy(group).partitions();
    boolean skipsAll = sinceMicros > paged.newestMicros;
    boolean onlyAddsCursors =
        kind == Placement.Kind.SUBSCRIPTION || (kind == Placement.Kind.SEEK_BACK && skipsAll);
    if (paged.count() == 0 || (onlyAddsCursors && read == paged.count())) {
      return;
    }
    var own = paged.of(group);
    // Without cursors, or with all at their ends, a placement moves every cursor like a seek.
    boolean isPlainSeek =
        read == 0 || (kind == Placement.Kind.SEEK_BACK && own.backlogAfter().isEnd());
    boolean changesNoBacklog = skipsAll && isCaughtUp(group) && paged.sums.hasReaderOfAll();
    boolean hasDeferred = paged.mayHaveDeferred(group);
    // Unlike a seek to the end, a seek to a time behind all messages keeps the scheduled jobs.
    long startMicros = skipsAll && !hasDeferred ? Long.MAX_VALUE : sinceMicros;
    if (kind == Placement.Kind.SEEK_BACK && read < paged.count()) {
      // A seek back leaves a missing cursor at the beginning, which is right only for a subscriber.
      addPlacement(own, Placement.Kind.SUBSCRIPTION, startMicros);
    }
    var applied = isPlainSeek ? Placement.Kind.SEEK : kind;
    boolean mayKeepDeferred = hasDeferred && !endsAllDeferred(applied, startMicros);
    if (applied == Placement.Kind.SEEK && !mayKeepDeferred) {
      own.clearBacklog();
    }
    addPlacement(own, applied, startMicros);
    own.hasConsumed |= skipsAll && !paged.queue.options.leasesSpans();
    paged.sums.readAll(group);
    if (hasDeferred) {
      searchOutdatedRows();
    }
    if (!mayKeepDeferred) {
      paged.sums.endDeferred(group);
    }
    if (!skipsAll) {
      searchJobsToDefer();
    }
    readersChanged();
    if (!changesNoBacklog) {
      updateBacklog(group, own.lastSeek() != null && precedesAll(startMicros) && !mayKeepDeferred);
    }
  }

  private void addPlacement(PagedGroup own, Placement.Kind kind, long startMicros) {
    own.add(new Placement(kind, ++paged.epoch, startMicros), !paged.outdatedAfter.isEnd());
  }

  /** Whether a placement skips all deferred messages, or has all read again from their segments. */
  private boolean endsAllDeferred(Placement.Kind kind, long startMicros) {
    return startMicros == Long.MAX_VALUE
        ? kind == Placement.Kind.SEEK
        : kind != Placement.Kind.SUBSCRIPTION
            && precedesAll(startMicros)
            && paged.sums.outliving() == 0;
  }

  /** Whether no stored segment is older than a time. */
  private boolean precedesAll(long micros) {
    return micros != Long.MAX_VALUE && micros <= paged.expiresAfter.get(Expiry.AGE).micros();
  }

  /** Follows a placement: the group's backlog is now all messages, none, or has to be counted. */
  private void updateBacklog(Group group, boolean readsAll) {
    var own = paged.of(group);
    boolean isKnown = readsAll || own.backlogAfter().isEnd();
    // A seek that may skip messages leaves nothing of the former backlog to build on.
    if (isKnown || own.placements.getLast().kind() == Placement.Kind.SEEK) {
      paged.sums.backlogByGroup.put(
          group, readsAll ? paged.sums.stored.unread() : PagedSums.Tally.NONE);
    }
    new Recounts(paged).backlogChanged(group, isKnown);
  }

  private boolean isCaughtUp(Group group) {
    return paged.backlogAfter(group).isEnd() && !paged.isRecounting(group);
  }

  void removeGroup(Group group) {
    boolean wasCaughtUp = isCaughtUp(group);
    if (paged.mayHaveDeferred(group)) {
      searchOutdatedRows();
      paged.sums.endDeferred(group);
    }
    if (paged.groups.remove(group) == null) {
      return;
    }
    paged.sums.remove(group);
    readersChanged();
    if (!wasCaughtUp || !paged.sums.hasReaderOfAll()) {
      new Recounts(paged).backlogChanged(group, true);
    }
    new Recounts(paged).forget(group);
  }

  /** Has retention look again for completed messages, and discards a read that is under way. */
  public void readersChanged() {
    if (paged.hasBegun()) {
      paged.rewind(Expiry.COMPLETION, paged.expiresAfter.get(Expiry.AGE).micros());
      discardRead();
    }
  }

  /** Empties the partitions; returns the number of their messages. */
  public long purge() {
    long messages = paged.sums.retained();
    if (messages > 0) {
      searchOutdatedRows();
      paged.purgedEpoch = ++paged.epoch;
      paged.purgedAtMicros = paged.nowMicros();
      paged.sums.purge();
      paged.groups.values().forEach(PagedGroup::clearBacklog);
      new Recounts(paged).finish();
    }
    return messages;
  }

  /**
   * Follows the queue's new options: retention may be due, and transaction keys count otherwise.
   */
  public void optionsChanged(QueueOptions before) {
    if (paged.count() > 0) {
      new Recounts(paged)
          .resize(RetentionPolicy.of(before).storedSize(before), paged.queue.storedSize());
      if (Visibility.delayMicros(paged.queue.options) < Visibility.delayMicros(before)) {
        paged.groups.values().forEach(PagedGroup::forgetDueTimes);
        // A cursor defers only the jobs whose own delay is longer than the queue's.
        searchJobsToDefer();
        discardRead();
      }
      if (paged.queue.retention.allSeconds() != RetentionPolicy.of(before).allSeconds()) {
        searchOutdatedRows();
      }
      paged.touchLaggingGroups();
      paged.changed();
    }
  }

  /** Has the pager look for delayed jobs that a group has got back. */
  public void searchJobsToDefer() {
    if (paged.count() > 0 && paged.queue.defersJobs()) {
      paged.undeferredAfter = paged.beforeDelaysRunningAt(paged.nowMicros());
      discardRead();
    }
  }

  private void searchOutdatedRows() {
    if (paged.hasDeferred()) {
      paged.outdatedAfter = Position.START;
      discardRead();
    }
  }

  /** Discards the read under way, whose page would undo a rewind. */
  private void discardRead() {
    paged.epoch++;
    paged.changed();
  }
}
