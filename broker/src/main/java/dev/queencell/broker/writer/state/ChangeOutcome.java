package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.StoredSize;
import dev.queencell.broker.writer.state.PagedChange.Place;
import dev.queencell.broker.writer.state.PagedChange.Remove;
import dev.queencell.broker.writer.state.PagedChange.Resize;
import dev.queencell.broker.writer.state.PagedOut.Assumption;
import dev.queencell.broker.writer.state.PagedSums.Tally;
import java.util.List;
import java.util.Optional;

/** Tells the sums that a change would leave if it were made at this instant. Changes nothing. */
record ChangeOutcome(PagedOut paged, PagedChange change) {
  /** The group that changes; null for none, or if it has been deleted. */
  Group group() {
    return paged.queue.groups.get(change.group());
  }

  /** Whether all backlogs and sizes stay as they are. */
  boolean isNeutral() {
    var group = group();
    return paged.count() == 0
        || switch (change) {
          case Place place -> group == null || !plan(place).changesBacklog();
          case Remove _ ->
              paged.sums.readBy(group).partitions() == 0
                  || (paged.isCaughtUp(group) && paged.sums.hasReaderOfAllBeside(group));
          case Resize(var size) ->
              size.equals(paged.queue.storedSize())
                  || (ignoresSpans(size) && addedBytes(size) == 0);
        };
  }

  private PlacementPlan plan(Place place) {
    return new PlacementPlan(paged, group(), place);
  }

  /** See {@link PlacementPlan#awaitsCleanup}. */
  boolean awaitsCleanup() {
    return change instanceof Place place && plan(place).awaitsCleanup();
  }

  /** Whether the sums need no further read. */
  boolean isKnown() {
    return isNeutral() || (!awaitsCleanup() && sums().isPresent());
  }

  /** The sums by arithmetic, or else by a finished recount; empty if neither can tell them. */
  Optional<PagedSums> sums() {
    return derivedSums().or(this::countedSums);
  }

  /** A copy of the present sums, with the readers that the change would leave. */
  private PagedSums withNewReaders() {
    var sums = paged.sums.copy();
    if (change instanceof Place) {
      sums.readAll(group());
    } else if (change instanceof Remove) {
      sums.remove(group());
    }
    return sums;
  }

  private Optional<PagedSums> derivedSums() {
    var sums = withNewReaders();
    boolean isDerived =
        switch (change) {
          case Place place -> {
            var backlog = plan(place).backlog();
            sums.backlogByGroup.put(group(), backlog.orElse(Tally.NONE));
            yield backlog.isPresent();
          }
          case Remove _ -> true;
          case Resize(var size) -> {
            sums.stored = sums.stored.withBytes(sums.stored.bytes() + addedBytes(size));
            yield ignoresSpans(size) && paged.groups.keySet().stream().allMatch(paged::isCaughtUp);
          }
        };
    return isDerived
            && (!paged.hasDeferred(group()) || sums.deriveOutliving())
            && sums.deriveBacklog()
        ? Optional.of(sums)
        : Optional.empty();
  }

  /** Whether the present and another estimate both follow from the totals alone. */
  private boolean ignoresSpans(StoredSize size) {
    return size.ignoresSpan(paged.spanMicrosMax)
        && paged.queue.storedSize().ignoresSpan(paged.spanMicrosMax);
  }

  private long addedBytes(StoredSize size) {
    var stored = paged.sums.stored;
    return size.overheadBytes(stored.segments(), stored.messages(), 0)
        - paged.queue.storedSize().overheadBytes(stored.segments(), stored.messages(), 0);
  }

  /**
   * The sums by the queue's recount; empty unless that is finished, and has counted this change.
   */
  Optional<PagedSums> countedSums() {
    if (!isBeingCounted() || !paged.recount.isFinished()) {
      return Optional.empty();
    }
    var counted = paged.recount.sums;
    var sums = withNewReaders();
    sums.backlog = counted.backlog;
    sums.takeOutliving(counted);
    if (change instanceof Place) {
      sums.backlogByGroup.put(group(), counted.backlogOf(group()));
    } else if (change instanceof Resize) {
      sums.stored = sums.stored.withBytes(counted.stored.bytes());
      paged.groups.keySet().forEach(one -> sums.backlogByGroup.put(one, counted.backlogOf(one)));
    }
    return Optional.of(sums);
  }

  /** Whether the queue's recount assumes what the change would do now. */
  boolean isBeingCounted() {
    return paged.recount != null && paged.recount.assumption.equals(assumption());
  }

  Assumption assumption() {
    return change instanceof Place place
        ? new Assumption(change, group(), plan(place).preview().placements, true)
        : new Assumption(change, group(), List.of(), paged.sums.hasReaderOfAllBeside(group()));
  }
}
