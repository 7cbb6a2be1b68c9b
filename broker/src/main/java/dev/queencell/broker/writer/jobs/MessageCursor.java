package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.rule.TargetRules;
import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.storage.DeferredRows;
import dev.queencell.broker.storage.Rows.CopyRow;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.MessageState;
import dev.queencell.broker.storage.Rows.OpenKey;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.Turns;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SqlFunction;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.broker.writer.delivery.Leases;
import dev.queencell.broker.writer.jobs.OpenMessage.State;
import dev.queencell.broker.writer.jobs.OpenMessage.Stored;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.CursorStatus;
import dev.queencell.broker.writer.queue.CursorTimes;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Seek;
import dev.queencell.broker.writer.queue.StoredCursor;
import dev.queencell.broker.writer.queue.Suspension;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * A consumer group's progress in one partition, where each message has its own lease. Messages
 * complete in any order, so one offset can't describe that progress. The cursor keeps two offsets,
 * and the <em>open</em> messages: those that were delivered or set aside for a delay, and are not
 * completed yet.
 *
 * <p><b>Invariant.</b> A message above {@link #passed} is <em>new</em>. One at or below it is open
 * if the cursor lists it, and otherwise completed. No open message at or below {@link #committed}
 * needs its segment, so retention may delete the segments up to there.
 *
 * <pre>
 * offset   0          1        2          3        4     5
 * state    completed  waiting  completed  leased   new   new
 *          ^ committed                    ^ passed
 * </pre>
 *
 * <p>Here a pop has taken 0 to 3, and 1 has failed and waits for its retry. Completing 3 moves no
 * offset; completing 1 after that moves {@code committed} to 3. If 1 stays open for minutes, it is
 * a <em>straggler</em>: its row gets a <em>copy</em> of its content, and {@code committed} moves
 * past it while it is still open.
 *
 * <p>Any number of consumers work on a {@code shared} partition at once, as above. In an {@code
 * ordered} one no message is delivered while an earlier one is leased or waits.
 *
 * <p>An open message is in memory ({@link #open}), or <em>offloaded</em>, that is, only in its row:
 * in {@link #deferred} if it has long to wait, and in {@link #redeliveries} if it is due but no pop
 * has taken it. It is <em>visible</em> when a pop may take it. The <em>head</em> is the first new
 * message.
 *
 * <p>{@link #add}, {@link #place} and {@link #close} change a message and its row; {@link #keep}
 * and {@link #release} only move it into and out of memory. Call {@link #settle} after the last
 * change. {@link CursorSchedule} plans the one wakeup, {@link CursorSeek} decides seeks, and {@link
 * StoredMessageCursor} stores the open messages. They use this class's fields directly.
 */
final class MessageCursor extends GroupCursor {
  static final long MICROS = 1_000_000;

  OpenMessages open = OpenMessages.NONE; // NONE is shared and empty; keep() replaces it.

  /** Pops take no new message before this time, when the wakeup resets it; 0 for no such wait. */
  long headDueMicros;

  boolean awaitsRead; // MessageTimeouts is reading messages here, and starts no second read.

  boolean overdue; // MessageTimeouts handles passed deadlines in a later commit, without a wakeup.

  private boolean isAtOpenLimit; // New messages wait for capacity in the OpenBudget.

  /** No waiting message in memory is deferred before this time, after a refusal or a load. */
  long defersFromMicros;

  // The offloaded messages. NONE is shared: add only through deferred() and redeliveries().
  DeferredMessages deferred = DeferredMessages.NONE;
  OffloadedRedeliveries redeliveries = OffloadedRedeliveries.NONE;

  /** When the visible messages that no pop has taken are offloaded; never while there are none. */
  long offloadsAtMicros = Long.MAX_VALUE;

  LookAhead lookAhead; // Null until the queue has had a message with a delay.

  /**
   * Where pops had left {@link #passed} when the {@link LookAhead} began to move it; {@code
   * Long.MAX_VALUE} if a pop has moved it since. A seek counts as going back only below this.
   */
  long beforeLookAhead = Long.MAX_VALUE;

  Turns turns = Turns.START; // Shares pops between retries and other messages; see DueMessages.

  long handedOut = -1; // The highest offset that was delivered or set aside; see passed().

  /** The messages whose rows the open commit inserts, updates or deletes. */
  private List<OpenMessage> unwritten = List.of();

  int loggedLeases; // The open messages that are in the lease log, and have no row.

  PartitionRate rate = PartitionRate.UNUSED;
  private Wakeups.Wakeup<Runnable> wakeup;

  long wakeupMicros = Long.MAX_VALUE; // The time of the wakeup, if there is one.

  private int chargedBytes; // The heldBytes() that the queue's heap account has been charged.

  private boolean ordered; // Cached, since a pop asks it for each message.

  private final OpenCommit commit;
  private final ColdReader reader;
  private final OpenBudget budget;
  private final Leases leases;
  private final MessageTimeouts timeouts;

  MessageCursor(
      Group group,
      Partition partition,
      long committed,
      OpenCommit commit,
      ColdReader reader,
      OpenBudget budget,
      Leases leases,
      MessageTimeouts timeouts) {
    super(group, partition, committed);
    this.ordered = options().delivery().keepsOrderIn(partition.name);
    this.commit = commit;
    this.reader = reader;
    this.budget = budget;
    this.leases = leases;
    this.timeouts = timeouts;
  }

  // Views, and the rules that the queue's options select.

  @Override
  public CursorStatus status() {
    return new MessageStatus(this);
  }

  @Override
  public CursorTimes times() {
    return new CursorSchedule(this);
  }

  @Override
  public StoredCursor stored() {
    return new StoredMessageCursor(this);
  }

  DueMessages due() {
    return new DueMessages(this);
  }

  OffloadedMessages offloaded() {
    return new OffloadedMessages(this);
  }

  /** Whether no message may overtake another, and no lease act after its deadline. */
  boolean keepsOrder() {
    return ordered;
  }

  /** Whether the messages of a failed batch come again one by one; SQS has no such rule. */
  boolean singlesOut() {
    return options().sqs() == null;
  }

  /**
   * Whether a message that has long to wait is offloaded. An ordered partition has few open
   * messages, and keeps them in memory, as an SQS queue does.
   */
  boolean defers() {
    return !keepsOrder() && options().sqs() == null;
  }

  /**
   * Whether stragglers get copies, so that retention can delete the completed messages behind them.
   * An ordered partition has none behind them, and some queues keep completed messages anyway.
   */
  boolean copiesStragglers() {
    return !ordered && partition.queue.retention().completedSeconds() > 0;
  }

  // Times.

  /** The time of the open commit, by which open messages fall due. */
  long nowMicros() {
    return commit.nowMicros();
  }

  Timeline timeline() {
    return commit.timeline();
  }

  /** The time from which the age of a message counts; see {@link Timeline#ageFrom}. */
  long ageFrom(long createdAtMicros) {
    return commit.timeline().ageFrom(createdAtMicros);
  }

  /** When a message reaches the queue's maximum age. Retention expires segments, but no copies. */
  long expiryMicros(long createdAtMicros) {
    int seconds = partition.queue.retention().allSeconds();
    return seconds == 0 ? Long.MAX_VALUE : ageFrom(createdAtMicros) + seconds * MICROS;
  }

  /** When a copy's message is due by its own delay and the queue's; a backoff does not count. */
  long dueMicros(Segment content) {
    return Visibility.dueMicros(
        ageFrom(content.createdAtMicros()), content.frames(), 0, Visibility.delayMicros(options()));
  }

  /** When the look-ahead found the head to be due, or 0. Unlike headDueMicros, it stops no pop. */
  long firstNewDueMicros() {
    return lookAhead == null ? 0 : lookAhead.headDueMicros();
  }

  static boolean waitsLong(OpenMessage message, long nowMicros) {
    return message.dueMicros > nowMicros + DeferredMessages.WAIT_MICROS_MIN;
  }

  // Position and counts.

  @Override
  public long passed() {
    return Math.max(handedOut, committed());
  }

  @Override
  protected void pass(long last) {
    handedOut = last;
    beforeLookAhead = Long.MAX_VALUE;
    advance();
  }

  /** Moves the committed offset up to the first open message that still needs its segment. */
  private void advance() {
    var first = open.after(committed());
    while (first != null && first.copyBytes > 0) { // A message with a copy needs no segment.
      first = open.after(first.offset);
    }
    long needed = first == null ? passed() + 1 : first.offset;
    completeUpTo(redeliveries.firstWithoutCopy(committed() + 1, needed) - 1);
  }

  @Override
  public int openCount() {
    return open.size() + deferred.count + redeliveries.count;
  }

  @Override
  public int waitingCount() {
    return open.waiting.size() + deferred.count - deferred.dueCount();
  }

  @Override
  public long leasedCount() {
    return open.leased.size();
  }

  @Override
  public boolean isPending(long offset) {
    return super.isPending(offset) || isOpen(offset);
  }

  boolean isOpen(long offset) {
    return open.at(offset) != null || offloaded().contains(offset);
  }

  @Override
  protected boolean needs(Segment segment) {
    var first = open.after(segment.base() - 1);
    return super.needs(segment)
        || (first != null && first.offset < segment.end())
        || redeliveries.firstFrom(segment.base()) < segment.end();
  }

  boolean wasDelivered() {
    return revision() > 0 || isDirty();
  }

  @Override
  protected boolean isIdle(long nowMicros) {
    return openCount() == 0 && rate.isIdle(options(), nowMicros);
  }

  // What a pop may take, and the limits on that.

  /** The most that a pop could get now. Messages that must wait for an earlier one don't count. */
  @Override
  public long deliverable() {
    long messages = due().isNextInMemory() ? open.visible.size() : 0;
    if (!isAtOpenLimit) { // Loading or opening a message takes capacity in the OpenBudget.
      boolean mayRedeliver = redeliveries.count > 0 && (!ordered || due().anyInOrder());
      messages += mayRedeliver ? redeliveries.count : 0;
      messages += deferred.dueCount() + (headDueMicros == 0 && admitsNew() ? undelivered() : 0);
    }
    return Math.min(messages, concurrencyLeft());
  }

  /**
   * Whether a pop may take new messages. It may not while an offloaded message must go first, or
   * while an ordered partition has a message that is leased or waits.
   */
  boolean admitsNew() {
    return !offloaded().anyBeforeNew() && (!ordered || open.visible.size() == open.size());
  }

  int concurrencyLeft() {
    int limit = options().partitionConcurrency();
    return limit == 0
        ? Integer.MAX_VALUE
        : TargetRules.slotsLeft(limit, open.leased.size(), open.cut());
  }

  /** How many deliveries {@code partitionRate} allows now; at 0 the partition is suspended. */
  int rateLeft() {
    int permits = rate.permits(options(), nowMicros());
    if (permits == 0) {
      suspendUntil(Suspension.Why.RATE, rate.nextPermitMicros(options()));
    }
    return permits;
  }

  void countTowardsRate(int messages, long nowMicros) {
    if (options().partitionRate() > 0) {
      rate = rate.plus(options(), messages, nowMicros);
      charge();
    }
  }

  @Override
  protected void suspendUntil(Suspension.Why why, long micros) {
    leases.suspendUntil(this, why, micros);
  }

  /** Whether a limit of the partition, or the bound of open messages, holds messages back. */
  boolean isLimited() {
    boolean usedUp = rate.permits(options(), nowMicros()) == 0;
    return pending() > leasedCount() && (lacksCapacity() || usedUp || concurrencyLeft() == 0);
  }

  /** Whether the budget holds messages back, even if no pop has just run into the open limit. */
  private boolean lacksCapacity() {
    boolean cannotDeferHead = headDueMicros != 0 && defers() && budget.isFull(group);
    return isAtOpenLimit()
        || cannotDeferHead
        || (group.popLimits() != null
            && undelivered() + deferred.dueCount() > 0
            && budget.available(group, group.popLimits(), /* redelivering= */ 0) == 0);
  }

  @Override
  protected boolean isAtOpenLimit() {
    return isAtOpenLimit;
  }

  void setAtOpenLimit(boolean waits) {
    group.countAtOpenLimit(Boolean.compare(waits, isAtOpenLimit));
    isAtOpenLimit = waits;
  }

  void retryAtOpenLimit() {
    budget.endWaitAtLimit(this);
  }

  boolean hasHeapToLoad() {
    return budget.capacityToLoad(group) > 0;
  }

  /**
   * Whether an ack or an SQS call may lease a message again, or make it wait; else it is refused.
   * Such calls load messages beyond the budget, and only visible ones can always be offloaded
   * again. So a visible message stays visible while the budget is overdrawn.
   */
  boolean mayHide(OpenMessage message) {
    return message.state() != State.VISIBLE || !budget.isOverdrawn(group);
  }

  // Changes of one message in memory. The caller settles.

  /** Opens a new message, as leased or waiting. */
  void add(OpenMessage message, State state, UUID leaseId, long dueMicros) {
    message.become(state);
    message.leaseId = leaseId;
    message.dueMicros = dueMicros;
    message.openedAtMicros = nowMicros();
    keep(message);
    markRowDirty(message);
  }

  void keep(OpenMessage message) {
    if (open.size() == 0) {
      open = new OpenMessages();
    }
    open.add(message);
    list(message);
    budget.opened(this);
    partition.queue.addCopyBytes(message.copyBytes);
  }

  void place(OpenMessage message, State state, UUID leaseId, long dueMicros) {
    if (message.state() == State.LEASED && state != State.LEASED) {
      budget.capacityFreed(this);
    }
    unlist(message);
    message.become(state);
    message.leaseId = leaseId;
    message.dueMicros = dueMicros;
    message.deferred = false;
    message.holder = state == State.LEASED ? message.holder : null;
    list(message);
    markRowDirty(message);
  }

  /** Makes a waiting message visible. Its row needs no update, since it has the due time. */
  void show(OpenMessage waiting) {
    unlist(waiting);
    waiting.become(State.VISIBLE);
    list(waiting);
  }

  /**
   * Holds a leased message whose call a stopping proxy has cut. Its handler may run until the
   * call's time limit, so the lease ends then, and that expiry costs no retry. {@link
   * TargetRules#slotsLeft} decides whether the message keeps its slot meanwhile.
   */
  void cut(OpenMessage message, long timeLeftMs) {
    unlist(message);
    message.leaseSize = OpenMessage.CUT;
    message.dueMicros = Math.min(message.dueMicros, nowMicros() + timeLeftMs * 1_000);
    list(message);
    markRowDirty(message);
  }

  void close(OpenMessage message) {
    release(message);
    message.become(State.CLOSED);
    markRowDirty(message);
  }

  void release(OpenMessage message) {
    unlist(message);
    open.remove(message);
    budget.closed(this);
    partition.queue.addCopyBytes(-message.copyBytes);
  }

  /** Enters a message into the indexes and counts of its state; {@link #unlist} undoes that. */
  private void list(OpenMessage message) {
    if (message.state() == State.LEASED) {
      boolean isFirstOfLease = open.anyOf(message.leaseId) == null;
      if (isFirstOfLease) {
        leases.add(message.leaseId, message.holder, this);
      }
      budget.leased(this, 1);
      group.countCut(message.isCut() ? 1 : 0);
    }
    open.list(message);
  }

  private void unlist(OpenMessage message) {
    open.unlist(message);
    if (message.state() == State.LEASED) {
      budget.leased(this, -1);
      group.countCut(message.isCut() ? -1 : 0);
      if (open.anyOf(message.leaseId) == null) {
        leases.remove(message.leaseId, this);
      }
    } else if (message.state() == State.WAITING
        && message.deferred
        && deferred != DeferredMessages.NONE) {
      // The message was in memory while its row still said deferred. So the last review of the rows
      // may have taken it for the next to fall due, and missed the real next one behind it.
      deferred.reviewSoon();
    }
  }

  void markRowDirty(OpenMessage message) {
    if (unwritten.isEmpty()) {
      unwritten = new ArrayList<>();
      markDirty();
    }
    if (!message.dirty) {
      message.dirty = true;
      unwritten.add(message);
    }
  }

  // Offloaded messages and copies.

  DeferredMessages deferred() {
    if (deferred == DeferredMessages.NONE) {
      deferred = new DeferredMessages(this);
    }
    return deferred;
  }

  OffloadedRedeliveries redeliveries() {
    if (redeliveries == OffloadedRedeliveries.NONE) {
      redeliveries = new OffloadedRedeliveries(this, commit, reader);
    }
    return redeliveries;
  }

  OpenBudget.Deferral requestDeferral(int bytes) {
    return budget.defers(group, bytes);
  }

  boolean lacksStorageToDefer() {
    return budget.lacksStorageToDefer(partition.queue);
  }

  /** Counts stored bytes of deferred messages; fewer for a negative number. */
  void chargeDeferred(long moreBytes) {
    partition.queue.addCopyBytes(moreBytes);
    budget.deferred(this, moreBytes);
  }

  /** Gives the row of a message in memory a copy, so that the message's segment may go. */
  void copy(OpenMessage message, Segment content) {
    partition.queue.addCopyBytes(content.frames().length - message.copyBytes);
    message.copyBytes = content.frames().length;
    if (message.stored == Stored.IN_LOG) {
      markRowDirty(message);
    }
    writeCopy(message.offset, content);
  }

  void writeCopy(long offset, Segment content) {
    commit.rows().open.copies.add(new CopyRow(partition.id, group.id, offset, content.frames()));
    commit.countDiskUse(partition.queue.tenant(), content.frames().length);
    markDirty();
  }

  /** Completes a message that is in its row alone. */
  void deleteRow(long offset) {
    commit.rows().open.closed.add(new OpenKey(partition.id, group.id, offset));
    markDirty();
  }

  void readRows(SqlFunction<DeferredRows, List<OpenRow>> query, Consumer<List<OpenRow>> then) {
    reader.ask(tenant(), stored -> query.apply(stored.deferred(partition.id, group.id)), then);
  }

  @Override
  protected void addCopiedOffsets(Roaring64NavigableMap offsets) {
    open.below(partition.firstOffset()).forEach(offsets::addLong);
    offloaded().addOffsetsTo(offsets);
  }

  /** Whether some open message is stored only as a copy. */
  boolean outlivesSegments() {
    var first = open.after(-1);
    return (first != null && first.offset < partition.firstOffset())
        || redeliveries.firstFrom(0) < partition.firstOffset()
        || deferred.countBelow(partition.firstOffset()) > 0;
  }

  // Settling, and the wakeup.

  /** After open messages have changed: sets committed offset, charge, wakeup and readiness. */
  void settle() {
    if (isGone()) {
      return;
    }
    advance();
    charge();
    long at = new CursorSchedule(this).planNext();
    if (at < wakeupMicros) { // An earlier wakeup is kept, since one too early does no harm.
      Wakeups.cancel(wakeup);
      wakeupMicros = at;
      wakeup = timeouts.wakeupAt(at, this, this::onWakeup);
    }
    if (open.size() == 0) {
      open = OpenMessages.NONE;
    }
    markReady();
  }

  @Override
  public void followHead() {
    if (options().delaysMessages()) {
      settle(); // There may be a new head, for which the look-ahead needs a wakeup.
    } else {
      markReady();
    }
  }

  @Override
  public void endFetch() {
    super.endFetch();
    if (lookAhead != null) {
      settle(); // The look-ahead has paused during the read, and needs a wakeup again.
    }
  }

  @Override
  protected long heldBytes() {
    return open.heapBytes() + rate.heapBytes() + offloaded().heapBytes();
  }

  void charge() {
    int bytes = (int) heldBytes();
    partition.queue.charge.addHeldBytes(bytes - chargedBytes);
    chargedBytes = bytes;
  }

  private void onWakeup() {
    wakeup = null;
    wakeupMicros = Long.MAX_VALUE;
    new CursorSchedule(this).runDue(timeouts, reader);
    settle();
  }

  // Calls of consumers and users.

  @Override
  public Renewal renew(UUID leaseId, int seconds) {
    long now = nowMicros();
    long wished = now + seconds * MICROS;
    int renewed = 0;
    long earliestNanos = Long.MAX_VALUE;
    for (var message : open.of(leaseId)) {
      if (message.isHeld(now)) {
        if (wished > message.dueMicros) {
          place(message, State.LEASED, leaseId, wished);
        }
        renewed++;
        earliestNanos = Math.min(earliestNanos, (message.dueMicros - now) * 1_000);
      }
    }
    return new Renewal(renewed, earliestNanos);
  }

  @Override
  public void giveBack(UUID leaseId, long popNumber) {
    for (var message : open.of(leaseId)) {
      // Pops may share a lease id. The number 0 in a message stands for an unknown pop.
      if (popNumber == ANY_POP || message.popNumber == 0 || message.popNumber == popNumber) {
        giveBack(message);
      }
    }
    settle();
  }

  /** Takes back the delivery of a leased message, also from {@code partitionRate}. */
  void giveBack(OpenMessage message) {
    if (message.state() != State.LEASED) {
      return;
    }
    message.givenBack();
    place(message, State.VISIBLE, null, 0);
    if (options().partitionRate() > 0) {
      rate = rate.minus(options(), message.leasedAtMicros);
      endSuspension(); // The refund may have ended a wait for the rate.
    }
  }

  /** Makes the messages of a lease, or of all for null, visible; false without any. */
  boolean endLease(UUID leaseId) {
    var leased = open.of(leaseId);
    leased.forEach(message -> place(message, State.VISIBLE, null, 0));
    settle();
    return !leased.isEmpty();
  }

  /** Completes the message at an offset and settles; false when that message is not open. */
  boolean complete(long offset) {
    var message = open.at(offset);
    if (message != null) {
      close(message);
      settle();
    }
    return message != null;
  }

  /** Completes an open message, or else the first new one, which a user has made a dead letter. */
  void giveUp(long offset) {
    if (!complete(offset)) {
      headDueMicros = 0;
      pass(offset);
      markDirty();
      settle();
    }
  }

  // Seeks, retention and deletion.

  /** Moves {@code passed} to the new position, and {@code committed} as the open messages allow. */
  @Override
  protected void applySeek(long newCommitted, Seek seek) {
    var move = CursorSeek.of(this, newCommitted, seek);
    handedOut = move.handedOut();
    List.copyOf(open.all()).forEach(message -> apply(move, message));
    // A message that the open commit defers has no row yet, so its write is cancelled instead.
    offloaded().close(move, /* hasRow= */ offset -> !closeUnwritten(offset));
    seekTo(Math.min(committed(), handedOut)); // Only back; settle() moves it forward.
    beforeLookAhead = Long.MAX_VALUE;
    lookAnew();
  }

  /** Applies a seek that skips nothing to one message in memory. */
  void seek(OpenMessage message, Seek seek) {
    apply(new CursorSeek(seek, handedOut, partition.firstOffset(), /* skips= */ false), message);
  }

  private void apply(CursorSeek move, OpenMessage message) {
    if (move.repeats(message)) { // Its segment is gone, so it can't come again as a new message.
      message.forgetDeliveries();
      place(message, State.VISIBLE, null, 0);
    } else if (move.closes(message)) {
      close(message);
    }
  }

  /** Completes a deferred message whose row the open commit has yet to write; false for others. */
  private boolean closeUnwritten(long offset) {
    for (var message : unwritten) {
      if (message.offset == offset && message.state() != State.CLOSED) {
        message.become(State.CLOSED);
        return true;
      }
    }
    return false;
  }

  /** After retention or new options: closes messages that have neither segment nor copy. */
  @Override
  public void reconsider() {
    // ModeChanges lets a partition become ordered only while none of its messages is open.
    ordered = options().delivery().keepsOrderIn(partition.name);
    var message = open.after(committed()); // Open messages up to committed have copies.
    while (message != null && message.offset < partition.firstOffset()) {
      close(message);
      message = open.after(message.offset);
    }
    redeliveries.closeBetween(committed() + 1, partition.firstOffset());
    lookAnew();
  }

  private void lookAnew() {
    headDueMicros = 0;
    if (lookAhead != null) {
      lookAhead.forget();
    }
    settle();
  }

  @Override
  public void discard() {
    markGone();
    if (hasLoggedLeases()) { // A restart would give them rows, which nothing would delete.
      commit.rows().leases.end(partition.id, group.id, 0, Long.MAX_VALUE);
    }
    budget.endWaitAtLimit(this);
    for (var message : List.copyOf(open.all())) {
      release(message);
      message.become(State.CLOSED);
    }
    offloaded().clear();
    rate = PartitionRate.UNUSED;
    charge();
    Wakeups.cancel(wakeup);
    wakeup = null;
    wakeupMicros = Long.MAX_VALUE;
  }

  // Rows.

  @Override
  public CursorRow toRow() {
    long firstDeferredAhead = beforeLookAhead == Long.MAX_VALUE ? -1 : beforeLookAhead + 1;
    var state = new MessageState(passed(), firstDeferredAhead, turns);
    return CursorRow.ofMessages(partition.id, group.id, revision(), committed(), state);
  }

  @Override
  protected boolean hasLoggedLeases() {
    return loggedLeases > 0;
  }

  @Override
  protected void addDetailRows(Commit rows, boolean mayLog) {
    new StoredMessageCursor(this).write(unwritten, rows, mayLog);
    unwritten = List.of();
    if (rate.isUnwritten()) {
      rate = rate.written();
      rows.open.rates.add(new RateRow(partition.id, group.id, rate.log().toBytes()));
    }
  }
}
