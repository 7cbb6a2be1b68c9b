package dev.queencell.broker.writer.paging;

import dev.queencell.broker.writer.paging.PagedGroup.Placement;
import dev.queencell.broker.writer.paging.PagedQueue.Expiry;
import dev.queencell.broker.writer.state.Group;
import dev.queencell.broker.writer.state.PagedTotals.Tally;
import java.util.Optional;

/** What a subscription or a seek would do to a group's paged-out cursors at this instant. */
final class PlacementPlan {
  /** No paged-out message was written since the placement's time. */
  final boolean skipsAll;

  /** The placement moves no cursor, and adds none. */
  final boolean changesNothing;

  private final PagedQueue paged;
  private final Group group;
  private final Placement.Kind kind;
  private final long startMicros;
  private final boolean subscribesFirst;
  private final boolean mayKeepDeferred;

  PlacementPlan(PagedQueue paged, Group group, Placement.Kind asked, long sinceMicros) {
    this.paged = paged;
    this.group = group;
    long read = paged.sums.readBy(group).partitions();
    boolean isBack = asked == Placement.Kind.SEEK_BACK;
    skipsAll = sinceMicros > paged.newestMicros;
    boolean onlyAddsCursors = asked == Placement.Kind.SUBSCRIPTION || (isBack && skipsAll);
    changesNothing = paged.count() == 0 || (onlyAddsCursors && read == paged.count());

    // Without cursors, or with all at their ends, a placement moves every cursor like a seek.
    kind = read == 0 || (isBack && paged.isCaughtUp(group)) ? Placement.Kind.SEEK : asked;
    // A seek back leaves a missing cursor at the beginning, which is right only for a subscriber.
    subscribesFirst = kind == Placement.Kind.SEEK_BACK && read < paged.count();
    // Unlike a seek to the end, a seek to a time behind all messages keeps the scheduled jobs.
    startMicros = skipsAll && !paged.hasDeferred(group) ? Long.MAX_VALUE : sinceMicros;
    mayKeepDeferred = paged.hasDeferred(group) && !endsAllDeferred();
  }

  /** Whether the placement skips all deferred messages, or has all read again from segments. */
  private boolean endsAllDeferred() {
    return startMicros == Long.MAX_VALUE
        ? kind == Placement.Kind.SEEK
        : readsAll() && paged.sums.outliving() == 0;
  }

  /** Whether the placement rewinds every cursor to its partition's first segment. */
  private boolean readsAll() {
    return kind != Placement.Kind.SUBSCRIPTION
        && startMicros != Long.MAX_VALUE
        && startMicros <= paged.expiresAfter.get(Expiry.AGE).micros();
  }

  boolean changesBacklog() {
    return !changesNothing && !(skipsAll && paged.isCaughtUp(group) && paged.sums.hasReaderOfAll());
  }

  /** Records the placement in a group's state, for the partitions paged out before an epoch. */
  void addTo(PagedGroup own, long epoch) {
    if (subscribesFirst) {
      own.add(
          new Placement(Placement.Kind.SUBSCRIPTION, epoch, startMicros), paged.hasOutdatedRows());
    }
    if (kind == Placement.Kind.SEEK && !mayKeepDeferred) {
      own.clearBacklog();
    }
    own.add(new Placement(kind, epoch, startMicros), paged.hasOutdatedRows());
  }

  /**
   * The group's backlog, once the placement is recorded; empty unless it is all messages or none.
   */
  Optional<Tally> backlog() {
    if (readsAll() && !mayKeepDeferred) {
      return Optional.of(paged.sums.stored.unread());
    }
    return paged.isCaughtUp(group) ? Optional.of(Tally.NONE) : Optional.empty();
  }
}
