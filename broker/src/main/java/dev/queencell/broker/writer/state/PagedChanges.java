package dev.queencell.broker.writer.state;

import dev.queencell.broker.rule.RetentionPolicy;
import dev.queencell.broker.rule.Visibility;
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
    long startMicros = skipsAll ? Long.MAX_VALUE : sinceMicros;
    if (kind == Placement.Kind.SEEK_BACK && read < paged.count()) {
      // A seek back leaves a missing cursor at the beginning, which is right only for a subscriber.
      own.add(new Placement(Placement.Kind.SUBSCRIPTION, ++paged.epoch, startMicros));
    }
    own.add(new Placement(isPlainSeek ? Placement.Kind.SEEK : kind, ++paged.epoch, startMicros));
    own.hasConsumed |= skipsAll && !paged.queue.options.leasesSpans();
    paged.sums.readByGroup.put(group, paged.sums.stored);
    if (!skipsAll) {
      searchJobsToDefer();
    }
    readersChanged();
    if (!changesNoBacklog) {
      updateBacklog(group, startMicros);
    }
  }

  /** Follows a placement: the group's backlog is now all messages, none, or has to be counted. */
  private void updateBacklog(Group group, long startMicros) {
    var own = paged.of(group);
    boolean readsAll =
        own.lastSeek() != null
            && startMicros != Long.MAX_VALUE
            && startMicros <= paged.expiresAfter.get(Expiry.AGE).micros();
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
      paged.epoch++;
      paged.queue.charge.update();
      paged.changed();
    }
  }

  /** Empties the partitions; returns the number of their messages. */
  public long purge() {
    long messages = paged.sums.stored.messages();
    if (messages > 0) {
      paged.purgedEpoch = ++paged.epoch;
      paged.purgedAtMicros = paged.nowMicros();
      paged.sums.purge();
      paged.delays.inheritable = 0;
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
        // The new epoch discards a page that would undo the rewind.
        paged.epoch++;
      }
      paged.touchLaggingGroups();
      paged.changed();
    }
  }

  private void searchJobsToDefer() {
    if (paged.queue.defersJobs()) {
      paged.delays.undeferredAfter = paged.beforeDelaysRunningAt(paged.nowMicros());
    }
  }

  /** Pages in the partitions with the jobs that a group inherits, and then runs a task. */
  public void pageInInherited(Group group, Runnable then) {
    if (!group.inherits() || !group.queue.defersJobs() || paged.count() == 0) {
      then.run();
      return;
    }
    paged.delays.inheritedAfter = paged.beforeDelaysRunningAt(group.subscribedFromMicros);
    paged.delays.inherited = 0;
    paged.delays.afterInheritance.add(then);
    // The new epoch discards a read that began at another position.
    paged.epoch++;
    paged.changed();
  }
}
