package dev.queencell.broker.writer.pop;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PopTicket;
import dev.queencell.broker.host.Clock;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.broker.writer.delivery.Basket;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Rotation;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A pop request inside the writer, from its arrival to its response. The writer thread may serve it
 * while its client ends or cancels it; one atomic state decides which comes first.
 *
 * <p>These are all changes of that state. "Client" is any thread that uses the {@link PopTicket},
 * such as a connection's selector. "Owner" is the thread that starts and ends terms, the periods in
 * which this broker owns the database.
 *
 * <pre>
 * from     to       method       thread  when
 * WAITING  RESERVED reserve      writer  it begins to collect messages for the pop
 * RESERVED WAITING  unreserve    writer  it has found none, or must read them first
 * RESERVED SERVED   serve        writer  the result, perhaps empty, joins the open commit
 * SERVED   DONE     respond      writer  that commit is durable
 *                                owner   a commit in doubt turns out to be durable
 * WAITING  DONE     endEmpty     writer  a timeout, a deletion, a stop
 *                                client  through endWait
 * WAITING  DONE     reject       writer  a limit or an invalid request
 * WAITING  DONE     cancel       client  it has disconnected
 * not DONE WAITING  waitForTerm  owner   the term has ended without a commit of the pop
 *                                client  no term serves when the pop arrives
 * any      DONE     refuse       writer  its tenant is not served, or lacks memory
 *                                owner   the outcome of its commit stays unknown
 * </pre>
 *
 * <p>The client can't end a pop that is {@code RESERVED} or {@code SERVED}, and leaves a flag
 * instead. {@link #unreserve} then ends the pop, or {@link #respond} releases the lease of a
 * cancelled one. A refusal that only says that the term is over leads to {@link #waitForTerm}, on
 * the refusing thread. If that wait fails, the thread that ends it calls {@link #endEmpty} for a
 * long poll, and else {@link #reject}.
 *
 * <p>One response leaves before {@code DONE}: a long poll without auto-ack whose commit is in doubt
 * may end empty. It stays {@code SERVED}, so that its lease is released if the commit has happened.
 */
public final class PopCommand extends Command implements PopTicket, Basket.Pop {
  /** How long before the client's own deadline a long poll ends. */
  private static final long RESPONSE_EARLY_NANOS = 10_000_000;

  private static final AtomicLong NUMBERS = new AtomicLong();

  /** Connects a pop to the current writer, which is replaced when the broker reloads its state. */
  public interface Calls {
    Clock clock();

    /** Completes with the next term, or fails without one. The pop cancels it when it leaves. */
    CompletableFuture<?> nextTerm(PopCommand pop);

    /** Posts the pop to the term that serves now, or has the pop wait for the next term. */
    void enter(PopCommand pop);

    /** Unparks a pop whose consumer has disconnected. */
    void forget(PopCommand pop);

    /** Releases the lease of a response that did not reach its consumer; ignores null. */
    void giveBack(PopCommand pop, UUID leaseId);
  }

  private enum State {
    WAITING,
    RESERVED, // The writer is searching messages for the pop; the client can't end it meanwhile.
    SERVED, // Its result waits for a commit.
    DONE
  }

  public final PopRequest request;

  /** Distinguishes pops that name the same lease, also at the same instant; from 1. */
  public final long number = NUMBERS.incrementAndGet();

  public final long cameNanos; // When it arrived.
  final long deadlineNanos;
  final CompletableFuture<PopResult> future = new CompletableFuture<>();

  public final boolean isLongPoll; // The pop is a long poll.

  /** The group in which the pop is parked; null for a discovery pop. Set by the writer. */
  Group group;

  /** Ends the wait of a parked pop; null if it has no deadline. */
  Wakeups.Wakeup<Runnable> wakeup;

  /** Its next message was too large, while other tenants had overdrawn the heap for responses. */
  boolean metLargeMessage;

  public final PopReads reads = new PopReads();
  private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);
  private final Calls calls;
  private volatile boolean cancelled; // No client will get its messages; release their lease.
  private volatile boolean waitEnded; // The client wants a response now, even an empty one.

  /** A short poll may be held for the next messages, see {@link EmptyPolls}. */
  volatile boolean mayHold;

  /** The pop was served by a commit <em>in doubt</em>: only the next term learns its outcome. */
  private volatile boolean inDoubt;

  /** Guarded by this: the pop's wait for the next term; null while it has a term. */
  private CompletableFuture<?> nextTerm;

  /** Whether the groups that the pop has asked conflate, which its response reports. */
  volatile PopResult.Policy policy = PopResult.Policy.PLAIN;

  /** A cursor at the open limit has kept messages from the pop; its empty response says so. */
  volatile boolean limited;

  private PopResult served; // The result, from serve on.

  /** The messages' share of the tenant's heap budget; null until the pop is served. */
  volatile Share share;

  public PopCommand(PopRequest request, boolean waits, Calls calls) {
    super(request.tenant(), CommandKind.POP);
    this.request = request;
    this.calls = calls;
    this.cameNanos = calls.clock().nanoTime();
    this.isLongPoll = waits;
    this.deadlineNanos =
        cameNanos + Math.max(0, request.waitMs() * 1_000_000 - RESPONSE_EARLY_NANOS);
  }

  /** Parks the pop until the next term; only a long poll waits beyond the usual deadline. */
  public void waitForTerm() {
    CompletableFuture<?> next;
    synchronized (this) {
      if (nextTerm != null || inDoubt || !unreserve()) {
        return;
      }
      group = null; // These belong to the term that has ended.
      wakeup = null;
      served = null;
      closeShare();
      boolean isLate = isLongPoll && calls.clock().nanoTime() - deadlineNanos >= 0;
      next =
          isLate
              ? CompletableFuture.failedFuture(EngineUnavailableException.termOver())
              : calls.nextTerm(this);
      nextTerm = next;
    }
    var _ =
        next.whenComplete((term, refusal) -> {
          synchronized (this) {
            nextTerm = null;
          }
          if (refusal == null) {
            calls.enter(this);
          } else if (isLongPoll) {
            endEmpty();
          } else {
            reject(refusal);
          }
        });
  }

  public void stopWaitingForTerm() {
    CompletableFuture<?> left;
    synchronized (this) {
      left = nextTerm;
    }
    if (left != null) {
      left.cancel(false);
    }
  }

  public void markInDoubt() {
    inDoubt = true;
  }

  /** Notes a group's conflation policy and whether it is at its limit, for the pop's response. */
  void noteFlagsOf(Group asked) {
    policy = policy.and(asked.conflates(), asked.options(), request);
    limited |= asked.cursorsAtOpenLimit() > 0;
    asked.notePopLimits(request.limits());
  }

  @Override
  public PopRequest request() {
    return request;
  }

  @Override
  public long number() {
    return number;
  }

  @Override
  public Rotation.Reads reads() {
    return reads;
  }

  @Override
  public void markLimited() {
    limited = true;
  }

  PopResult nothing() {
    if (limited) {
      return PopResult.LIMITED;
    }
    return policy.equals(PopResult.Policy.PLAIN)
        ? PopResult.EMPTY
        : new PopResult(null, List.of(), policy, 0, 0);
  }

  int widthMax() {
    var batch = request.batch();
    boolean isBound = batch.width() != PopRequest.Width.AUTOPILOT && batch.partitions() > 0;
    return isBound ? Math.min(batch.messages(), batch.partitions()) : batch.messages();
  }

  @Override
  public boolean isOver() {
    var now = state.get();
    return now == State.SERVED || now == State.DONE;
  }

  /** Reserves the pop for the writer; false when the pop has ended first. */
  boolean reserve() {
    return state.compareAndSet(State.WAITING, State.RESERVED);
  }

  /**
   * Undoes {@link #reserve}, and does what the client asked meanwhile; false if the pop has ended.
   */
  boolean unreserve() {
    if (state.updateAndGet(now -> now == State.DONE ? now : State.WAITING) == State.DONE) {
      return false;
    }
    if (waitEnded && endEmpty()) {
      return false;
    }
    boolean endsCancelled = cancelled && state.compareAndSet(State.WAITING, State.DONE);
    return !endsCancelled;
  }

  /** Sets the result that the pop gets once the open commit is durable. */
  void serve(PopResult result, int count) {
    messages = count;
    served = result;
    state.set(State.SERVED);
  }

  private void closeShare() {
    var held = share;
    if (held != null) {
      held.close();
    }
  }

  @Override
  public void copied() {
    served = new PopResult(future.join().leaseId(), List.of());
    future.obtrudeValue(served); // The response has its own copy, so this frees the messages.
  }

  void reject(Throwable refusal) {
    if (state.compareAndSet(State.WAITING, State.DONE)) {
      future.completeExceptionally(refusal);
    }
  }

  /** Ends the pop without messages; false when it is being served or has ended. */
  boolean endEmpty() {
    boolean ended = state.compareAndSet(State.WAITING, State.DONE);
    if (ended) {
      future.complete(nothing());
    }
    return ended;
  }

  @Override
  public void respond() {
    state.set(State.DONE);
    inDoubt = false;
    future.complete(served);
    closeShare();
    if (cancelled) {
      calls.giveBack(this, served.leaseId());
    }
  }

  @Override
  public void refuse(EngineUnavailableException why) {
    closeShare();
    if (why.isForNextTerm()) { // Nothing of the pop was committed.
      inDoubt = false;
      waitForTerm();
    } else if (inDoubt && endsInDoubt()) {
      endInDoubt();
    } else {
      if (why.inDoubt()) {
        // The client gets no messages, so a lease that did commit must be released.
        cancelled = true;
      }
      state.set(State.DONE);
      future.completeExceptionally(why);
    }
  }

  /** Whether a pop in doubt may end empty. With auto-ack that would hide lost messages. */
  private boolean endsInDoubt() {
    return isLongPoll && !request.autoAck();
  }

  /** Ends the pop empty; if its commit turns out durable, its lease is released. */
  private void endInDoubt() {
    cancelled = true;
    future.complete(nothing());
  }

  @Override
  public CompletableFuture<PopResult> result() {
    return future;
  }

  @Override
  public void endWait() {
    waitEnded = true;
    if (endEmpty()) {
      calls.forget(this);
    } else if (inDoubt && endsInDoubt()) {
      endInDoubt();
    }
  }

  @Override
  public void allowHold() {
    mayHold = true;
  }

  @Override
  public void cancel() {
    cancelled = true;
    if (state.compareAndSet(State.WAITING, State.DONE)) {
      future.cancel(false);
      calls.forget(this);
    } else if (state.get() == State.DONE && !future.isCompletedExceptionally()) {
      var alreadyServed = future.getNow(PopResult.EMPTY);
      calls.giveBack(this, alreadyServed.leaseId());
    }
  }

  @Override
  public void namePartitions(PartitionNames names) {
    names.add(request.queue(), request.partition());
  }
}
