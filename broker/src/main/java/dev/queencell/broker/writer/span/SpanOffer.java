package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.PopResult.Run;
import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.delivery.Basket;
import dev.queencell.broker.writer.delivery.LeaseExpiry;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Suspension;
import java.util.ArrayList;
import java.util.List;

/**
 * Selects the messages that one pop can take from one partition: those from the head on, or only
 * the newest if the group conflates. {@link #offerNext} adds this offer to the pop's basket, starts
 * a read, or suspends the cursor. Nothing is leased before {@link #take}.
 *
 * <p>Three things hold a message back: the queue's delay for all ({@code untilVisibleMicros}), the
 * message's own delay ({@code untilDueMicros}), and the <em>window</em> ({@code windowBuffer}), in
 * which the head waits for more messages to gather ({@code untilGatheredMicros}).
 */
final class SpanOffer implements Basket.Offer {
  /** The delayed segments that a conflating pop skips one by one, in memory or in a read. */
  private static final int NEWEST_SKIPS_MAX = 64;

  /** The longest suspension under conflation, since a push of a due message does not end one. */
  private static final long NEWEST_PERIOD_MICROS = 1_000_000;

  /** A pop's later reads fetch so many more messages, since some may outlive the ttl meanwhile. */
  private static final int EXPIRY_READ_AHEAD_MESSAGES = 1_024;

  private static final long NANOS_PER_SECOND = 1_000_000_000L;

  private final SpanCursor cursor;
  private final Basket basket;
  private final ColdReader reader;
  private final Visibility visible;
  private List<Run> runs; // What is offered; with its size and its last offset below.
  private int count;
  private long last;

  SpanOffer(SpanCursor cursor, Basket basket, ColdReader reader) {
    this.cursor = cursor;
    this.basket = basket;
    this.reader = reader;
    this.visible = basket.visibility(cursor);
  }

  void offerNext() {
    boolean alone = cursor.comesAlone() && !basket.request.autoAck();
    if (alone && basket.hasOthers()) {
      basket.closeBefore(cursor);
      return;
    }
    if (cursor.group.conflates()) {
      offerNewest();
    } else {
      offerSpan(alone ? 1 : basket.wanted());
    }
    if (alone && (count > 0 || (cursor.isFetching() && basket.waitsForReads()))) {
      basket.close();
    }
  }

  private void offerSpan(int messagesMax) {
    var partition = cursor.partition;
    var found = new ArrayList<Run>(1);
    long start = cursor.nextWanted();
    long offset = start;
    int left = messagesMax;
    var keptDuringRead = new ArrayList<Segment>(1);
    boolean isAtUncachedSegment = false;
    boolean isAtDelayed = false;
    while (!isAtDelayed && left > 0 && basket.hasCapacity() && offset < partition.nextOffset()) {
      var segment = cursor.segmentAt(offset);
      if (segment == null) {
        isAtUncachedSegment = true;
        break;
      }
      keptDuringRead.add(segment);
      int skip = (int) (offset - segment.base());
      if (offset == start && suspendsUntilDue(segment, skip)) {
        return;
      }
      int there = Math.min(left, segment.count() - skip);
      int due =
          visible.untilVisibleMicros(segment) > 0 ? 0 : visible.dueCount(segment, skip, there);
      isAtDelayed = due < there;
      if (due > 0) {
        int taken = basket.countFitting(segment, skip, due);
        found.add(Run.of(segment, skip, taken));
        left -= taken;
        offset += taken;
      }
    }
    if (isAtUncachedSegment && (found.isEmpty() || basket.waitsForReads())) {
      boolean hasReadBefore = basket.pop.reads().haveBegun();
      int extra = visible.ttlMicros() > 0 && hasReadBefore ? EXPIRY_READ_AHEAD_MESSAGES : 0;
      reader.fetch(basket.pop::isOver, cursor, keptDuringRead, offset, left + extra);
      return;
    }
    offer(found, (int) (offset - start), offset - 1);
  }

  private boolean suspendsUntilDue(Segment head, int index) {
    long delay = Math.max(visible.untilVisibleMicros(head), visible.untilDueMicros(head, index));
    if (delay > 0) {
      suspend(Suspension.Why.DELAY, delay);
    }
    return delay > 0 || suspendsForWindow(head);
  }

  private boolean suspendsForWindow(Segment head) {
    long gathering = visible.untilGatheredMicros(head);
    if (gathering > 0 && hasTooFewToSkipWindow()) {
      suspend(Suspension.Why.WINDOW, gathering);
      return true;
    }
    return false;
  }

  private void suspend(Suspension.Why why, long micros) {
    // One microsecond more, so that the wakeup never fires before the message is due.
    cursor.suspendUntil(why, visible.nowMicros() + micros + 1);
  }

  /** Searches backwards for the newest due message, whose acknowledgement completes all older. */
  private void offerNewest() {
    long start = cursor.nextWanted();
    if (needsHead() && waitsForHead(start)) {
      return;
    }
    long shortestWait = Long.MAX_VALUE;
    long end = cursor.partition.nextOffset();
    for (int tries = 0; end > start; tries++) {
      var segment = tries < NEWEST_SKIPS_MAX ? cursor.partition.cachedAt(end - 1) : null;
      if (segment == null && cursor.fetched().isEmpty()) {
        readNewest(end, NEWEST_SKIPS_MAX - tries);
        return;
      }
      segment = segment == null ? fetchedBelow(end) : segment;
      long hiddenMicros = visible.untilVisibleMicros(segment);
      int from = (int) Math.max(0, start - segment.base());
      int to = (int) Math.min(segment.count(), end - segment.base());
      if (from >= to) {
        // The newest due segment is below the cursor: every pending message is delayed.
        break;
      }
      int at = hiddenMicros > 0 ? -1 : visible.lastDue(segment, from, to);
      boolean isAnyDue = at >= 0;
      if (isAnyDue && visible.isExpired(segment, at)) {
        cursor.completeBelow(segment.base() + at + 1);
        break;
      }
      if (isAnyDue) {
        basket.countFitting(segment, at, 1);
        offer(List.of(Run.of(segment, at, 1)), 1, segment.base() + at);
        return;
      }
      long wait = hiddenMicros > 0 ? hiddenMicros : visible.untilDueMicros(segment, from);
      shortestWait = Math.min(shortestWait, wait);
      end = segment.base();
    }
    reader.freeFetched(cursor);
    if (cursor.hasPending()) {
      // Periods count from the last push, so that the duration of a read does not shift them.
      long sincePush = visible.nowMicros() - cursor.partition.newestAtMicros();
      long periodLeft = NEWEST_PERIOD_MICROS - Math.floorMod(sincePush, NEWEST_PERIOD_MICROS);
      suspend(Suspension.Why.DELAY, Math.min(shortestWait, periodLeft));
    }
  }

  /** The newest fetched segment below an offset (a read lists them newest first); may be empty. */
  private Segment fetchedBelow(long end) {
    return cursor.fetched().stream()
        .filter(segment -> segment.base() < end)
        .findFirst()
        .orElse(NewestRead.NONE);
  }

  /** Whether a conflating pop needs the head too: it starts the window, and expires first. */
  private boolean needsHead() {
    return (visible.windowMicros() > 0 && hasTooFewToSkipWindow()) || visible.ttlMicros() > 0;
  }

  private boolean hasTooFewToSkipWindow() {
    return cursor.pending() < Suspension.WINDOW_MESSAGES;
  }

  private boolean waitsForHead(long start) {
    var head = cursor.segmentAt(start);
    if (head == null && cursor.fetched().isEmpty()) {
      readNewest(cursor.partition.nextOffset(), NEWEST_SKIPS_MAX);
      return true;
    }
    if (head != null && suspendsForWindow(head)) {
      reader.freeFetched(cursor);
      return true;
    }
    return false;
  }

  private void readNewest(long before, int skipsMax) {
    var wanted =
        new NewestRead(
            cursor.partition.segmentSource(),
            cursor.nextWanted(),
            before,
            visible,
            skipsMax,
            needsHead());
    reader.fetchBy(basket.pop::isOver, cursor, wanted::segments);
  }

  private void offer(List<Run> found, int messages, long lastOffset) {
    runs = found;
    count = messages;
    last = lastOffset;
    basket.offer(this);
  }

  @Override
  public GroupCursor cursor() {
    return cursor;
  }

  @Override
  public int count() {
    return count;
  }

  @Override
  public List<Run> take() {
    long start = cursor.nextWanted();
    boolean autoAck = basket.request.autoAck();
    if (autoAck) {
      cursor.pass(last);
      cursor.attemptBase = start;
    } else {
      long deadlineNanos =
          basket.nanoTime + Math.max(1, basket.leaseSeconds(cursor)) * NANOS_PER_SECOND;
      var lease = new Lease(basket.leaseId, last, deadlineNanos);
      lease.holder = basket.request.lease().holder();
      lease.popNumber = basket.pop.number();
      lease.indexKeys(runs);
      cursor.deliver(lease);
    }
    if (autoAck || !cursor.options().relaxesLeases()) { // SpanLeases stores a relaxed one later.
      cursor.markDirty();
    }
    // After an auto-ack the partition may be ready again; a leased partition is not.
    cursor.markReady();
    return autoAck ? runs : described(isSuspect());
  }

  /**
   * The leased runs, with what their consumer is told of this delivery. The failures so far are
   * those of the first message, so no other is at its last attempt, unless there are no retries.
   */
  private List<Run> described(boolean suspect) {
    int retryLimit = cursor.options().retryLimit();
    boolean isLast = cursor.retries >= retryLimit;
    if (cursor.attempts == 1 && !suspect && !isLast) {
      return runs;
    }
    var parts = new ArrayList<>(runs);
    var first = parts.getFirst();
    if (isLast && retryLimit > 0 && first.count() > 1) {
      parts.set(0, first.part(0, 1));
      parts.add(1, first.part(1, first.count()));
    }
    long head = first.firstOffset();
    parts.replaceAll(run ->
        run.delivered(
            cursor.attempts,
            /* firstMicros= */ 0,
            suspect,
            retryLimit == 0 || (isLast && run.firstOffset() == head)));
    return parts;
  }

  /**
   * Whether the consumer is told that the span may crash it, so that it runs it alone. Only the
   * first message keeps a count of expiries. For the others, coming singly after expiries stands
   * for one expiry if expiries count as failures ({@code countsDeliveries}), and otherwise for
   * enough to be suspect.
   */
  private boolean isSuspect() {
    var options = cursor.options();
    boolean singly = cursor.comesAlone() && !cursor.singlyAfterFailure;
    int expiries = Math.max(cursor.unanswered, singly ? 1 : 0);
    return (singly && !options.countsDeliveries())
        || LeaseExpiry.isSuspect(options, cursor.retries, expiries);
  }
}
