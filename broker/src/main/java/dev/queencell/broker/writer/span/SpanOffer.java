package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.PopResult.Run;
import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.writer.delivery.Basket;
import dev.queencell.broker.writer.delivery.LeaseExpiry;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Suspension;
import java.util.ArrayList;
import java.util.List;

/**
 * Selects the messages that one pop can take from one partition of a queue that leases ranges: the
 * consecutive messages from the group's position on, or only the newest if the group asks for that
 * (conflation). Nothing is leased before {@link #take}.
 */
final class SpanOffer implements Basket.Offer {
  /** The delayed segments that a conflating pop skips one by one, in memory or in a read. */
  private static final int NEWEST_SKIPS_MAX = 64;

  /** The longest suspension of a conflated partition whose newest messages are all delayed. */
  private static final long NEWEST_SUSPENSION_MICROS_MAX = 1_000_000;

  /** A pop's further reads fetch so many extra messages, since some may expire during the read. */
  private static final int EXPIRY_READ_AHEAD_MESSAGES = 1_024;

  private static final long NANOS_PER_SECOND = 1_000_000_000L;

  private final SpanCursor cursor;
  private final Basket basket;
  private final ColdReader reader;
  private final Visibility visible;
  private List<Run> runs;
  private int count;
  private long last;

  SpanOffer(SpanCursor cursor, Basket basket, ColdReader reader) {
    this.cursor = cursor;
    this.basket = basket;
    this.reader = reader;

    this.visible = basket.visibility(cursor);
  }

  void offerNext() {
    if (cursor.group.conflation()) {
      offerNewest();
    } else {
      offerSpan();
    }
  }

  private void offerSpan() {
    var partition = cursor.partition;
    var found = new ArrayList<Run>(1);
    long start = cursor.nextWanted();
    long offset = start;
    boolean singly = start <= cursor.singlyUpTo && !basket.request.autoAck();
    int left = singly ? 1 : basket.wanted();

    var seen = new ArrayList<Segment>(1);

    boolean missing = false;
    boolean hidden = false;
    while (!hidden && left > 0 && basket.hasCapacity() && offset < partition.nextOffset()) {
      var segment = cursor.segmentAt(offset);
      if (segment == null) {
        missing = true;
        break;
      }
      seen.add(segment);
      int skip = (int) (offset - segment.base());
      if (offset == start && suspendsUntilDue(segment, skip)) {
        return;
      }
      int there = Math.min(left, segment.count() - skip);
      int due =
          visible.untilVisibleMicros(segment) > 0 ? 0 : visible.dueCount(segment, skip, there);
      hidden = due < there;
      if (due > 0) {
        int taken = basket.fit(segment, skip, due);
        found.add(Run.of(segment, skip, taken));
        left -= taken;
        offset += taken;
      }
    }
    if (missing && (found.isEmpty() || basket.waitsForReads())) {
      boolean readsAhead = visible.ttlMicros() > 0 && basket.pop.reads().haveBegun();
      reader.fetch(
          basket.pop::isOver,
          cursor,
          seen,
          offset,
          readsAhead ? left + EXPIRY_READ_AHEAD_MESSAGES : left);
      return;
    }

    offer(found, (int) (offset - start), offset - 1);
  }

  /** Suspends the partition until its next message is due; false when that message is due. */
  private boolean suspendsUntilDue(Segment head, int index) {
    long delay = Math.max(visible.untilVisibleMicros(head), visible.untilDueMicros(head, index));
    if (delay > 0) {
      suspend(Suspension.Why.DELAY, delay);
    }
    return delay > 0 || gathers(head);
  }

  private boolean gathers(Segment head) {
    long gathering = visible.untilGatheredMicros(head);
    if (gathering > 0 && cursor.pending() < Suspension.WINDOW_MESSAGES) {
      suspend(Suspension.Why.WINDOW, gathering);
      return true;
    }
    return false;
  }

  private void suspend(Suspension.Why why, long micros) {
    // One microsecond more, so that the wakeup never fires before the message is due.
    cursor.suspendUntil(why, visible.nowMicros() + micros + 1);
  }

  /** Offers the newest due message; its acknowledgement completes all older ones. */
  private void offerNewest() {
    long start = cursor.nextWanted();
    if (needsHead() && waitsForHead(start)) {
      return;
    }
    long soonest = Long.MAX_VALUE;
    long end = cursor.partition.nextOffset();
    for (int tries = 0; end > start; tries++) {
      var segment = tries < NEWEST_SKIPS_MAX ? cursor.partition.cachedAt(end - 1) : null;
      if (segment == null && cursor.fetched().isEmpty()) {
        readNewest(end, NEWEST_SKIPS_MAX - tries);
        return;
      }
      segment = segment == null ? fetchedBelow(end) : segment;
      long hidden = visible.untilVisibleMicros(segment);
      int from = (int) Math.max(0, start - segment.base());
      int to = (int) Math.min(segment.count(), end - segment.base());
      if (from >= to) {
        // The newest due segment is below the cursor: every pending message is delayed.
        break;
      }
      int at = hidden > 0 ? -1 : visible.lastDue(segment, from, to);
      if (at >= 0 && visible.isExpired(segment, at)) {
        cursor.completeBelow(segment.base() + at + 1);
        break;
      }
      if (at >= 0) {
        basket.fit(segment, at, 1);
        offer(List.of(Run.of(segment, at, 1)), 1, segment.base() + at);
        return;
      }
      soonest = Math.min(soonest, hidden > 0 ? hidden : visible.untilDueMicros(segment, from));
      end = segment.base();
    }
    reader.drop(cursor);
    if (cursor.hasPending()) {
      // Periods count from the last push, so that the duration of a read does not shift them.
      long periodLeft =
          NEWEST_SUSPENSION_MICROS_MAX
              - Math.floorMod(
                  visible.nowMicros() - cursor.partition.newestAtMicros(),
                  NEWEST_SUSPENSION_MICROS_MAX);
      suspend(Suspension.Why.DELAY, Math.min(soonest, periodLeft));
    }
  }

  /** The newest segment below an offset among those that were read; may be empty. */
  private Segment fetchedBelow(long end) {
    return cursor.fetched().stream()
        .filter(segment -> segment.base() < end)
        .findFirst()
        .orElse(NewestRead.NONE);
  }

  /**
   * Whether a conflating pop depends on the oldest pending message: {@code windowBuffer} begins
   * with that message, and it is the first to expire.
   */
  private boolean needsHead() {
    return (visible.windowMicros() > 0 && cursor.pending() < Suspension.WINDOW_MESSAGES)
        || visible.ttlMicros() > 0;
  }

  /** Whether the pop waits for the read of the oldest pending message, or for its window to end. */
  private boolean waitsForHead(long start) {
    var head = cursor.segmentAt(start);
    if (head == null && cursor.fetched().isEmpty()) {
      readNewest(cursor.partition.nextOffset(), NEWEST_SKIPS_MAX);
      return true;
    }
    if (head != null && gathers(head)) {
      reader.drop(cursor);
      return true;
    }
    return false;
  }

  private void readNewest(long before, int skipsMax) {
    var wanted =
        new NewestRead(
            cursor.partition.source(), cursor.nextWanted(), before, visible, skipsMax, needsHead());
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
      lease.index(runs);
      cursor.deliver(lease);
    }
    if (autoAck || !cursor.options().relaxesLeases()) {
      cursor.markDirty();
    }
    // After an auto-ack the partition may be ready again; a leased partition is not.
    cursor.markReady();
    int attempt = autoAck ? 1 : cursor.attempts;
    boolean suspect = isSuspect(start);
    return attempt == 1 && !suspect
        ? runs
        : runs.stream().map(run -> run.delivered(attempt, 0, suspect)).toList();
  }

  /**
   * Whether the span may crash its consumer. Only its first message keeps a count of expiries; the
   * others come singly after one expiry where deliveries count, and after several elsewhere.
   */
  private boolean isSuspect(long start) {
    var options = cursor.options();
    boolean singly = start <= cursor.singlyUpTo;
    int expiries = Math.max(cursor.unanswered, singly ? 1 : 0);
    return (singly && !options.countsDeliveries())
        || LeaseExpiry.isSuspect(options, cursor.retries, expiries);
  }
}
