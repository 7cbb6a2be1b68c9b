package dev.queencell.broker.writer.state;

import dev.queencell.broker.rule.RetentionPolicy;
import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.QueueOptions;
import dev.queencell.broker.writer.state.PagedOut.Expiry;
import java.util.Optional;

/**
 * Applies a change of a whole queue to its {@link PagedOut} partitions, without writing their rows.
 * A change is made together with its sums. If arithmetic can't tell them, the change first waits
 * for one of the {@link Recounts}.
 */
public record PagedChanges(PagedOut paged) {

  /**
   * Whether a change may be made now. It overtakes the waiting changes of other groups if it leaves
   * all sums as they are. A deletion overtakes none, since the other groups decide which of its
   * jobs are saved.
   */
  public boolean isReady(PagedChange change) {
    if (!paged.hasBegun() || isDone(change)) {
      return true;
    }
    if (paged.areSumsInDoubt) {
      return false;
    }
    var outcome = new ChangeOutcome(paged, change);
    if (paged.waiting.isEmpty() || paged.waiting.hasReleased(change)) {
      return outcome.isKnown();
    }
    return !(change instanceof PagedChange.Remove)
        && !paged.waiting.hasAny(change.group(), _ -> true)
        && outcome.isNeutral();
  }

  /** Whether another request has just made the same change, with no page-out since. */
  private boolean isDone(PagedChange change) {
    return paged.waiting.hasReleased(change) && paged.waiting.first().isPlaced;
  }

  /**
   * Queues a change that is not ready. At its turn, {@link #isReady} has to be asked again.
   *
   * @param hasWaited the change has just had its turn, and stays ahead of the others
   */
  public void enqueue(PagedChange change, boolean hasWaited, WaitingChanges.Waiter waiter) {
    paged.waiting.add(change, hasWaited, waiter);
    paged.changed();
  }

  /**
   * Makes a change that {@link #isReady}, before its group is deleted or its options are set. Any
   * other change leaves the sums in doubt until they are counted again.
   */
  public void apply(PagedChange change) {
    if (!paged.hasBegun() || isDone(change)) {
      return;
    }
    var outcome = new ChangeOutcome(paged, change);
    boolean isNeutral = outcome.isNeutral();
    var sums = isNeutral ? Optional.<PagedSums>empty() : outcome.sums();
    if (change instanceof PagedChange.Place place) {
      place(outcome.group(), place);
    } else if (change instanceof PagedChange.Remove) {
      remove(outcome.group());
    }
    if (!isNeutral) {
      sums.ifPresentOrElse(paged::replaceSums, paged::doubtSums);
    }
  }

  private void place(Group group, PagedChange.Place place) {
    var plan = new PlacementPlan(paged, group, place);
    if (plan.changesNothing) {
      return;
    }
    var own = paged.of(group);
    plan.addTo(own, ++paged.epoch);
    own.hasConsumed |= plan.skipsAll && !paged.queue.options.leasesSpans();
    if (paged.waiting.hasReleased(place)) {
      paged.waiting.first().isPlaced = true;
      own.hasConsumed |= paged.recount != null && paged.recount.hasConsumed;
    }
    paged.sums.readAll(group);
    if (paged.recount != null && !paged.recount.assumption.hasReaderOfAll()) {
      // That recount takes the partitions without a reader as backlog.
      paged.dropRecount();
    }
    if (paged.hasDeferred(group)) {
      searchOutdatedRows();
    }
    if (!plan.skipsAll) {
      searchJobsToDefer();
    }
    readersChanged();
  }

  private void remove(Group group) {
    if (paged.hasDeferred(group)) {
      searchOutdatedRows();
    }
    paged.groups.remove(group);
    paged.sums.remove(group);
    readersChanged();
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
      paged.areSumsInDoubt = false;
      paged.replaceSums(paged.sums);
    }
    return messages;
  }

  /** Follows the queue's new options, by which messages may be due or expire sooner. */
  public void optionsChanged(QueueOptions before) {
    if (paged.count() > 0) {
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
