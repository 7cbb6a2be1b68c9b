package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopResult.Run;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.delivery.Basket;
import dev.queencell.broker.writer.delivery.ExpiredMessages;
import dev.queencell.broker.writer.delivery.LeaseExpiry;
import dev.queencell.broker.writer.jobs.OpenMessage.State;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.GroupCursor;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PrimitiveIterator;
import java.util.function.BiConsumer;
import java.util.stream.LongStream;

/**
 * Selects the messages that one pop can take from one partition, without leasing them yet. A pop
 * collects such offers from several partitions in its {@link Basket}. If one needs a message that
 * is not in memory, it starts a read. A pop that waits for it drops all its offers and tries again.
 * So only {@link #take} leases, and only it or an empty offer moves the cursor. Selecting changes
 * only what holds for any pop, such as closing expired messages. An offer takes:
 *
 * <ol>
 *   <li>the visible open messages that go by offset ({@linkplain DueMessages#inOrder in order}):
 *       any of an {@code ordered} queue, and the due jobs of a {@code shared} one;
 *   <li>deferred messages that have fallen due;
 *   <li>new messages. One whose own delay is not over is <em>set aside</em>, in memory or deferred,
 *       so that those behind it can be delivered; where it can't be, the offer ends before it.
 * </ol>
 *
 * <p>{@linkplain DueMessages#returned Returned} messages get half of the offer while any are due,
 * so that neither retries nor the others starve. An offer stays within the pop's batch, the
 * partition's concurrency and rate, and the limits that the tenant's plan and the heap set on open
 * messages ({@link OpenBudget}). For those, the basket counts the pop's new leases ({@code
 * opening}), its repeated ones ({@code redelivering}), and what its reads will bring ({@code
 * coming}).
 */
final class MessageOffer implements Basket.Offer {
  /** A cold read fetches at least this many messages, because the next pops will want them. */
  private static final int READ_AHEAD_MESSAGES = 1_024;

  /** The wait before a retry, when the budget is too full to set a delayed message aside. */
  private static final long NO_CAPACITY_MICROS = MessageCursor.MICROS;

  /** A redelivered message at this index of its segment or beyond gets a segment of its own. */
  private static final int WALK_FRAMES_MAX = 64;

  private static final int LOAD_AHEAD_MESSAGES = 32; // Extra rows loaded for the next pops.

  private final MessageCursor cursor;
  private final DueMessages due;
  private final Basket basket;
  private final ColdReader reader;
  private final OpenBudget budget;
  private final MessageTimeouts timeouts;
  private final Visibility visible; // Applies the queue's delay and ttl at the pop's time.
  private final boolean autoAck; // The pop completes its messages at once, and so opens none.

  private final List<Piece> pieces = new ArrayList<>(1); // The offer.

  private final List<OpenMessage> setAside = new ArrayList<>(0); // Not due; to wait in memory.

  private final List<Piece> toDefer = new ArrayList<>(0); // Not due; to wait in their rows.

  private final List<OpenMessage> tooOld = new ArrayList<>(0); // Past the ttl; to be closed.

  /** The segments used so far, which must stay in memory during a further read. */
  private final List<Segment> seen = new ArrayList<>(1);

  private int left; // How many more messages the offer may hold.

  /** The part of {@link #left} that is kept for the kind of message whose turn is next. */
  private int reserved;

  private int openingsLeft; // How many more messages may be opened.

  private long next; // The offset of the first new message that the offer does not cover.

  /** Jobs that only seemed due, as a wrong clock made a downtime look longer; with their times. */
  private final Map<OpenMessage, Long> tooEarly = new LinkedHashMap<>();

  private long headDueMicros; // When a head that has ended the offer is tried again; else 0.

  private boolean isAtOpenLimit; // The budget had no room at the last try to open a message.

  private int inOrderCount; // The messages in the offer that were due in order.

  private int returnedCount;
  private long lastReturned; // The offset of the returned message that was added last.

  private boolean cannotLoad; // The budget had no room to load a returned or offloaded message.

  /** One selected message with the segment that holds it; a new one is not open yet. */
  private record Piece(OpenMessage message, Segment segment, boolean isNew) {}

  private enum End {
    /** The step has no further message, so the selection may go on with the next step. */
    GO_ON,
    /** The selection is over: the offer is full, or must not pass the next message. */
    STOP,
    /** The pop waits for a read. */
    READING
  }

  MessageOffer(
      MessageCursor cursor,
      Basket basket,
      ColdReader reader,
      OpenBudget budget,
      MessageTimeouts timeouts) {
    this.cursor = cursor;
    this.due = cursor.due();
    this.basket = basket;
    this.reader = reader;
    this.budget = budget;
    this.timeouts = timeouts;
    this.visible = basket.visibility(cursor);
    this.autoAck = basket.request.autoAck();
    this.next = cursor.nextWanted();
  }

  /** Selects messages, and adds the offer to the basket unless it is empty or needs a read. */
  void offerNext() {
    if (cursor.concurrencyLeft() == 0 || !cursor.hasPending()) {
      return;
    }
    left = Math.min(basket.wanted(), Math.min(cursor.concurrencyLeft(), cursor.rateLeft()));
    if (cursor.keepsOrder() && basket.request.limits().isForTarget()) {
      // The proxy calls the target with all messages of a pop at once, which would break the order.
      left = Math.min(left, 1);
    }
    if (left == 0 || timeouts.beginsRedrive(cursor, basket.request.limits().redrive(), left)) {
      return;
    }
    if (cursor.deferred.dueCount() == 1
        && !due.anyInOrder()
        && !cursor.isAtOpenLimit()
        && wantsMore()
        && (autoAck || available() > 0)) {
      cursor.deferred().loadIfOnlyDue();
    }
    finish(due.anyReturned() ? addInTurns() : addOthers());
  }

  /** Gives each kind of message half of the offer, and what the other kind leaves. */
  private End addInTurns() {
    boolean isTurnOfReturned = !cursor.turns.othersFirst();
    var end = End.STOP;
    // The first kind takes up to half, the second up to all the rest, the first what is then left.
    for (int turn = 0; turn < 3 && end != End.READING && !basket.isClosed(); turn++) {
      reserved = turn == 0 ? left / 2 : 0;
      if (wantsMore()) {
        end = isTurnOfReturned ? addReturned() : addOthers();
      }
      isTurnOfReturned = !isTurnOfReturned;
    }
    return end;
  }

  /** Adds all but the returned messages. Like {@code addReturned}, it goes on where it stopped. */
  private End addOthers() {
    var end = End.GO_ON;
    if (due.anyInOrder()) {
      int before = pieces.size();
      end = addOpen(due.inOrder(), inOrderCount);
      inOrderCount += pieces.size() - before;
    }
    if (end == End.GO_ON
        && !cursor.isAtOpenLimit()
        && cursor.deferred.dueCount() > 0
        && !due.isFirstDeferredReturned()) { // Else addReturned() loads them.
      end = loadDeferred();
    }
    return end == End.GO_ON && mayTakeNew() ? addNew() : end;
  }

  private End addReturned() {
    // Retries in memory could fill every pop, and starve the deferred ones. So those are loaded
    // first whenever the countdown untilLoad is at 0, and otherwise only for a pop that is short.
    if (returnedCount == 0 && cursor.turns.untilLoad() == 0 && loadsDeferredReturned()) {
      return End.READING;
    }
    int before = pieces.size();
    var end = addOpen(due.returned(), returnedCount);
    if (pieces.size() > before) {
      returnedCount += pieces.size() - before;
      lastReturned = pieces.getLast().message().offset;
    }
    return end == End.GO_ON && wantsMore() && loadsDeferredReturned() ? End.READING : end;
  }

  /** Hands the offer to the basket; an empty one still moves the cursor over what it set aside. */
  private void finish(End end) {
    // Waiting at the open limit would also stop the cursor's offloaded redeliveries, to which the
    // plan's limit does not apply. So a cursor that has some waits only after an empty offer.
    isAtOpenLimit =
        pieces.isEmpty()
            ? isAtOpenLimit || cannotLoad
            : isAtOpenLimit && cursor.redeliveries.count == 0;
    if (end == End.READING) {
      cursor.settle();
    } else if (pieces.isEmpty()) {
      reader.freeFetched(cursor);
      pass();
    } else {
      // The cursor's heap may have changed, and nothing settles it if the offer is dropped.
      cursor.charge();
      basket.offer(this);
    }
  }

  // Open messages that are in memory.

  /** Adds the open messages at some offsets, skipping the first {@code added}, which it has. */
  private End addOpen(LongStream line, int added) {
    var offsets = line.iterator();
    for (int i = 0; i < added; i++) {
      offsets.nextLong();
    }
    var walk = new Segment.Walk();
    var end = End.GO_ON;
    while (end == End.GO_ON && offsets.hasNext()) {
      long offset = offsets.nextLong();
      var message = cursor.open.at(offset);
      end = message == null ? loadOffloaded(offset, offsets) : addAgain(message, walk);
    }
    tooOld.forEach(cursor::close); // A further call must find only added ones to skip.
    tooOld.clear();
    tooEarly.forEach((message, dueMicros) -> cursor.place(message, State.WAITING, null, dueMicros));
    tooEarly.clear();
    return end;
  }

  private End addAgain(OpenMessage message, Segment.Walk walk) {
    if (!wantsMore()) {
      return End.STOP;
    }
    boolean alone = comesAlone(message);
    if (alone && (!pieces.isEmpty() || basket.hasOthers())) {
      if (pieces.isEmpty()) {
        // The next pop begins here, so that busy partitions can't keep the message waiting.
        basket.closeBefore(cursor);
      }
      return End.STOP;
    }
    var segment = segmentAt(message.offset);
    if (segment == null) {
      closeIfAlone(message);
      return readsMore() ? readVisible(message) : End.STOP;
    }
    var frame = walk.frameAt(segment, message.offset);
    if (visible.isExpired(segment.createdAtMicros(), frame.delaySeconds())) {
      tooOld.add(message);
      return End.GO_ON;
    }
    boolean wasClockCorrected = visible.ageFrom(segment) > segment.createdAtMicros();
    if (wasClockCorrected
        && message.deliveries == 0
        && visible.delayEndMicros(segment, frame) > visible.nowMicros()) {
      tooEarly.put(message, visible.delayEndMicros(segment, frame));
      return End.GO_ON;
    }
    basket.countBytes(frame.sizeBytes());
    if (!autoAck) {
      basket.countLease(/* isNew= */ false);
    }
    // The response finds a message by scanning its segment, so one that lies deep is cut out of it.
    boolean near = message.offset - segment.base() < WALK_FRAMES_MAX;
    add(new Piece(message, near ? segment : walk.only(segment, message.offset), false));
    if (alone) {
      basket.close();
    }
    return alone ? End.STOP : End.GO_ON;
  }

  /**
   * Whether a message is delivered alone, so that it can't use up other messages' retries. It may
   * have made a batch fail or expire; or, in an ordered queue, each of its failures would count as
   * a delivery of the messages behind it.
   */
  private boolean comesAlone(OpenMessage message) {
    var options = cursor.options();
    return !autoAck
        && (message.alone
            || (message.failures > 0 && cursor.keepsOrder() && options.countsDeliveries()));
  }

  /** While a pop waits for the read of a message that comes alone, it tries no other partition. */
  private void closeIfAlone(OpenMessage message) {
    if (comesAlone(message) && basket.waitsForReads()) {
      basket.close();
    }
  }

  /** Reads the segments of the visible messages from one on, and completes the deleted ones. */
  private End readVisible(OpenMessage first) {
    var offsets = new ArrayList<Long>();
    var message = first;
    for (int i = 0; i < READ_AHEAD_MESSAGES && message != null; i++) {
      if (message.state() == State.VISIBLE && cursor.partition.cachedAt(message.offset) == null) {
        offsets.add(message.offset);
      }
      message = cursor.open.after(message.offset);
    }
    reader.fetchAt(basket.pop::isOver, cursor, seen, offsets, cursor::complete);
    return End.READING;
  }

  // Open messages that must first be loaded from their rows.

  /** Loads deferred messages if the first is a returned one; true when the pop waits for that. */
  private boolean loadsDeferredReturned() {
    if (!due.isFirstDeferredReturned()) {
      return false;
    }
    int available = available();
    cannotLoad = cursor.isAtOpenLimit() || (available <= 0 && !autoAck);
    if (cannotLoad || !readsMore()) {
      return false;
    }
    load(due::loadDeferred, available);
    return true;
  }

  /** Loads due deferred messages; the pop's next offer finds them in memory. */
  private End loadDeferred() {
    int available = available();
    isAtOpenLimit = available <= 0 && !autoAck;
    if (isAtOpenLimit || !readsMore() || !wantsMore()) {
      return End.STOP;
    }
    load(cursor.deferred()::loadDue, available);
    return End.READING;
  }

  /** Loads an offloaded redelivery and those after it. Only the heap limits that, not the plan. */
  private End loadOffloaded(long first, PrimitiveIterator.OfLong following) {
    int available = budget.capacityToLoad(cursor.group) - basket.opening();
    cannotLoad = available <= 0 && !autoAck;
    if (cannotLoad || !wantsMore() || !readsMore()) {
      return End.STOP;
    }
    var firstOffloaded = cursor.redeliveries.first();
    if (pieces.isEmpty() && firstOffloaded.offset == first) {
      closeIfAlone(firstOffloaded);
    }
    load(
        (messages, then) -> {
          var offsets = new ArrayList<>(List.of(first));
          while (offsets.size() < messages && following.hasNext()) {
            offsets.add(following.nextLong());
          }
          offsets.removeIf(offset -> !cursor.redeliveries.contains(offset));
          cursor.offloaded().loadAt(offsets, then);
        },
        available);
    return End.READING;
  }

  /** Keeps pops off the cursor while {@code rows} loads a number of messages and calls back. */
  private void load(BiConsumer<Integer, Runnable> rows, int available) {
    // Loads ahead only while the tenant may open more messages than it holds in memory.
    boolean isHalfFree = available - left > budget.held(cursor.group) + 2 * LOAD_AHEAD_MESSAGES;
    int messages =
        Math.min(autoAck ? left : Math.min(left, available), READ_AHEAD_MESSAGES)
            + (isHalfFree ? LOAD_AHEAD_MESSAGES : 0);
    budget.reserveForLoad(cursor, messages);
    cursor.beginFetch();
    rows.accept(
        messages,
        () -> {
          budget.reserveForLoad(cursor, -messages);
          cursor.endFetch();
        });
  }

  // New messages.

  /**
   * Whether new messages may follow the open ones. A pop that names its partition gets here even if
   * the cursor is not ready. Without these tests, two such pops would read messages that they can't
   * take, and each read would wake the other pop, for ever.
   */
  private boolean mayTakeNew() {
    return cursor.admitsNew() && !cursor.isAtOpenLimit() && cursor.headDueMicros == 0;
  }

  private End addNew() {
    openingsLeft = available();
    if (!autoAck && basket.coming() > 0 && openingsLeft <= basket.coming()) {
      // The pop's reads in other partitions may bring enough messages to use up the capacity. It
      // tries this partition again once they have ended.
      basket.closeBefore(cursor);
      return End.STOP;
    }
    boolean isAtHead = next == cursor.nextWanted();
    if (wantsMore() && mayOpen() && isAtHead) {
      new ExpiredMessages(cursor, basket, reader).completePastTtl();
      if (cursor.isFetching()) {
        return End.READING;
      }
      next = cursor.nextWanted();
    }
    while (wantsMore()
        && next < cursor.partition.nextOffset()
        && headDueMicros == 0
        && !isAtOpenLimit) {
      if (!mayOpen()) {
        // A cursor at the open limit tries again and again, and must not read each time.
        isAtOpenLimit = true;
        break;
      }
      var segment = segmentAt(next);
      if (segment != null) {
        addNew(segment);
      } else if (readsMore()) {
        return readNew();
      } else {
        break;
      }
    }
    return End.STOP;
  }

  private void addNew(Segment segment) {
    long queueDelayLeftMicros = visible.untilVisibleMicros(segment);
    if (queueDelayLeftMicros > 0) {
      headDueMicros = visible.nowMicros() + queueDelayLeftMicros;
      return;
    }
    var frame = new Frames.Reader(segment.frames());
    frame.skip((int) (next - segment.base()));
    for (; wantsMore() && frame.next(); next++) {
      var message = new OpenMessage(next, TransactionKey.of(frame), segment.createdAtMicros());
      message.dueMicros = visible.delayEndMicros(segment, frame);
      if (message.dueMicros > visible.nowMicros()) {
        if (!setsAside(message, segment, frame)) {
          return;
        }
      } else if (!visible.isExpired(segment.createdAtMicros(), frame.delaySeconds())) {
        isAtOpenLimit = !mayOpen();
        if (isAtOpenLimit) {
          return;
        }
        if (!autoAck) {
          openingsLeft--;
          basket.countLease(/* isNew= */ true);
        }
        basket.countBytes(frame.sizeBytes());
        add(new Piece(message, segment, /* isNew= */ true));
      }
    }
  }

  private boolean mayOpen() {
    return openingsLeft > 0 || autoAck;
  }

  private End readNew() {
    if (pieces.isEmpty()) {
      seen.clear();
    }
    reader.fetch(basket.pop::isOver, cursor, seen, next, Math.max(left, READ_AHEAD_MESSAGES));
    if (pieces.isEmpty()) {
      // Advances the cursor, so that the delayed messages that were set aside are not read again.
      // This follows fetch(), so that the cursor is fetching and keeps its turn.
      pass();
    }
    return End.READING;
  }

  /**
   * Sets aside a message whose own delay is not over; false if the offer must end before it. A
   * short wait is spent in memory while half of the budget is free, which leaves room for leases.
   */
  private boolean setsAside(OpenMessage delayed, Segment segment, Frames.Reader frame) {
    long now = visible.nowMicros();
    if (cursor.keepsOrder() || !basket.request.limits().passesDelayed()) {
      headDueMicros = delayed.dueMicros;
      return false;
    }
    // Waiting messages may fill only half of the tenant's capacity, which leaves room for leases.
    boolean fitsMemory =
        setAside.size() < Limits.BATCH_MAX
            && openingsLeft - 1 > budget.held(cursor.group) + basket.opening() + setAside.size();
    boolean waitsLong = MessageCursor.waitsLong(delayed, now);
    var deferral =
        !cursor.defers() || (fitsMemory && !waitsLong)
            ? OpenBudget.Deferral.NO
            : budget.defers(cursor.group, frame.sizeBytes());
    if (deferral == OpenBudget.Deferral.NOW) {
      var content = new Segment(delayed.offset, 1, segment.createdAtMicros(), frame.alone());
      toDefer.add(new Piece(delayed, content, true));
    } else if (deferral == OpenBudget.Deferral.LATER) {
      headDueMicros = Math.min(delayed.dueMicros, now + deferral.pauseMicros);
    } else if (fitsMemory
        && (!waitsLong || cursor.group.queue.activity.hasRoomFor(cursor.partition))) {
      // A long wait in memory keeps the partition there too, so the queue must have room for it.
      setAside.add(delayed);
    } else {
      headDueMicros = Math.min(delayed.dueMicros, now + NO_CAPACITY_MICROS);
    }
    return headDueMicros == 0;
  }

  // What all steps share.

  private boolean wantsMore() {
    return left > reserved && basket.hasCapacity();
  }

  /** Whether a missing message is read; if not, the pop makes do with the offer so far. */
  private boolean readsMore() {
    return pieces.isEmpty() || basket.waitsForReads();
  }

  /** How many more messages this pop may open, beside those in its offers so far. */
  private int available() {
    return budget.available(cursor.group, basket.request.limits(), basket.redelivering())
        - basket.opening();
  }

  private void add(Piece piece) {
    pieces.add(piece);
    left--;
  }

  private Segment segmentAt(long offset) {
    if (!seen.isEmpty() && seen.getLast().holds(offset)) {
      return seen.getLast();
    }
    var segment = cursor.segmentAt(offset);
    if (segment != null) {
      seen.add(segment);
    }
    return segment;
  }

  // Taking the offer.

  @Override
  public GroupCursor cursor() {
    return cursor;
  }

  @Override
  public int count() {
    return pieces.size();
  }

  @Override
  public List<Run> take() {
    long now = visible.nowMicros();
    var runs = new ArrayList<Run>(1);
    if (returnedCount > 0) { // The turns have mixed up the offsets.
      pieces.sort(Comparator.comparingLong(piece -> piece.message().offset));
    }
    for (var piece : pieces) {
      var message = piece.message();
      message.delivered(now);
      if (!autoAck) {
        lease(message, piece.isNew(), now);
      } else if (!piece.isNew()) {
        cursor.close(message);
      }
      boolean suspect =
          message.alone
              && LeaseExpiry.isSuspect(cursor.options(), message.failures, message.unanswered);
      boolean isLast = !autoAck && message.failures >= cursor.options().retryLimit();
      extend(runs, message, piece.segment(), suspect, isLast);
    }
    cursor.countTowardsRate(pieces.size(), now);
    due.served(returnedCount, pieces.size() - returnedCount, lastReturned);
    pass();
    return runs;
  }

  private void lease(OpenMessage message, boolean isNew, long now) {
    long until = now + basket.leaseSeconds(cursor) * MessageCursor.MICROS;
    message.leasedAtMicros = now;
    message.holder = basket.request.lease().holder();
    message.popNumber = basket.pop.number();
    message.leaseSize = basket.messages();
    if (isNew) {
      cursor.add(message, State.LEASED, basket.leaseId, until);
    } else {
      cursor.place(message, State.LEASED, basket.leaseId, until);
    }
  }

  /** Moves the cursor over the new messages that were offered, set aside or found expired. */
  private void pass() {
    setAside.forEach(message -> cursor.add(message, State.WAITING, null, message.dueMicros));
    setAside.clear();
    toDefer.forEach(piece -> cursor.offloaded().addDeferred(piece.message(), piece.segment()));
    toDefer.clear();
    if (next > cursor.nextWanted()) {
      cursor.completeBelow(next);
    }
    if (headDueMicros != 0) {
      cursor.headDueMicros = headDueMicros;
    }
    if (isAtOpenLimit) {
      budget.waitAtLimit(cursor);
      basket.pop.markLimited();
    }
    cursor.settle();
  }

  /** Adds a message to the response's runs: consecutive messages of a segment, delivered alike. */
  static void extend(
      List<Run> runs, OpenMessage message, Segment segment, boolean suspect, boolean isLast) {
    var last = runs.isEmpty() ? null : runs.getLast();
    int skip = (int) (message.offset - segment.base());
    boolean continuesLast =
        last != null
            && last.firstOffset() + last.count() == message.offset
            && last.skip() + last.count() == skip
            && last.deliveries() == message.deliveries
            && last.lastAttempt() == isLast
            && last.firstDeliveredMicros() == message.firstDeliveredMicros;
    int before = continuesLast ? runs.removeLast().count() : 0;
    runs.add(
        Run.of(segment, skip - before, before + 1)
            .delivered(message.deliveries, message.firstDeliveredMicros, suspect, isLast));
  }
}
