package dev.queencell.broker.writer;

import dev.queencell.broker.engine.Clock;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PopTicket;
import dev.queencell.broker.engine.WorkKind;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.http.HttpProblem;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A pop, waiting or served. The writer serves it while its client may end or cancel it: one atomic
 * state decides who was first.
 */
final class PopWork extends Work implements PopTicket {
  /** How long before the client's own deadline it is answered. */
  private static final long ANSWER_EARLY_NANOS = 10_000_000;

  /** A pop's way to the term that serves. */
  interface Calls {
    Clock clock();

    /**
     * Ends when there is a term, or there is none for it; cancelled by a pop that waits no more.
     */
    CompletableFuture<?> nextTerm(PopWork pop);

    /** Gives it to the term that serves now, or has it wait for the next one. */
    void enter(PopWork pop);

    /** Its consumer went away while it waited. */
    void forget(PopWork pop);

    /** A leased answer did not reach its consumer; without a lease there is nothing to do. */
    void giveBack(PopWork pop, UUID leaseId);
  }

  private enum State {
    WAITING,
    /** The writer is looking whether it has something, for the length of that look. */
    TAKEN,
    SERVED,
    DONE
  }

  final PopRequest request;
  final long cameNanos;
  final long deadlineNanos;
  final CompletableFuture<PopResult> future = new CompletableFuture<>();

  /** The client waits for messages, and not only for an answer. */
  final boolean waits;

  /** The group it waits in; null for a discovery pop. Set by the writer. */
  Group group;

  Alarms.Alarm<Runnable> alarm;
  final PopReads reads = new PopReads();

  private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);
  private final Calls calls;
  private volatile boolean cancelled;
  private volatile boolean waitEnded;
  private volatile boolean mayHold;
  private volatile boolean held;

  /** It was served by a commit of which nobody knows yet whether it happened. */
  private volatile boolean inDoubt;

  /** Guarded by this: where it waits for a term; null while it has one. */
  private CompletableFuture<?> nextTerm;

  volatile PopResult.Policy policy = PopResult.Policy.PLAIN;
  private PopResult served;
  private int messages;

  /** The heap of its messages until its caller has them; null while it is not served. */
  private volatile Share share;

  PopWork(PopRequest request, boolean waits, Calls calls) {
    super(request.tenant());
    this.request = request;
    this.calls = calls;
    this.cameNanos = calls.clock().nanoTime();
    this.waits = waits;
    this.deadlineNanos = cameNanos + Math.max(0, request.waitMs() * 1_000_000 - ANSWER_EARLY_NANOS);
  }

  /**
   * Waits on for the next term: there is none now, or the last one has ended. One without a wait of
   * its own is refused should that take too long.
   */
  void waitForTerm() {
    CompletableFuture<?> next;
    synchronized (this) {
      if (nextTerm != null || inDoubt || !untake()) {
        return;
      }
      group = null;
      alarm = null;
      served = null;
      closeShare();
      next =
          isLate()
              ? CompletableFuture.failedFuture(EngineUnavailableException.termOver())
              : calls.nextTerm(this);
      nextTerm = next;
    }
    var _ =
        next.whenComplete(
            (term, refusal) -> {
              synchronized (this) {
                nextTerm = null;
              }
              if (refusal == null) {
                calls.enter(this);
              } else {
                letGo(refusal);
              }
            });
  }

  /** Ends a pop that gets no term: a long poll without messages, any other with the refusal. */
  private void letGo(Throwable why) {
    if (waits) {
      endEmpty();
    } else if (state.compareAndSet(State.WAITING, State.DONE)) {
      future.completeExceptionally(why);
    }
  }

  /** Its client's wait is over, and nobody may come again to end it. */
  private boolean isLate() {
    return waits && calls.clock().nanoTime() - deadlineNanos >= 0;
  }

  /** Leaves the place where it waits for a term, if it does. */
  void stopWaitingForTerm() {
    CompletableFuture<?> left;
    synchronized (this) {
      left = nextTerm;
    }
    if (left != null) {
      left.cancel(false);
    }
  }

  /** The commit that served it is in doubt. */
  void doubted() {
    inDoubt = true;
  }

  @Override
  WorkKind kind() {
    return WorkKind.POP;
  }

  @Override
  int messages() {
    return messages;
  }

  /** Notes a group's conflation policy, which every answer of the pop shows. */
  void asks(Group asked) {
    policy = policy.and(asked.conflation, request);
  }

  /** The answer without messages. */
  PopResult nothing() {
    return policy.equals(PopResult.Policy.PLAIN)
        ? PopResult.EMPTY
        : new PopResult(null, List.of(), policy, 0, 0);
  }

  /** Whether it is served or at its end. */
  boolean isOver() {
    var now = state.get();
    return now == State.SERVED || now == State.DONE;
  }

  /** Claims the right to serve it; false when its end was faster. */
  boolean take() {
    return state.compareAndSet(State.WAITING, State.TAKEN);
  }

  /**
   * Gives the right back: there was nothing to serve after all. False when it has left meanwhile.
   */
  boolean untake() {
    if (state.updateAndGet(now -> now == State.DONE ? now : State.WAITING) == State.DONE) {
      return false;
    }
    if (waitEnded && endEmpty()) {
      return false;
    }
    return !cancelled || !state.compareAndSet(State.WAITING, State.DONE);
  }

  /** Serves it with the commit that is being filled. */
  void serve(PopResult result, int count) {
    messages = count;
    served = result;
    state.set(State.SERVED);
  }

  /** Counts the messages that it is served with in its tenant's share, until it is answered. */
  void holds(Share messagesShare) {
    share = messagesShare;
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
    future.obtrudeValue(served);
  }

  /** Ends a waiting pop with a refusal for its client. */
  void turnAway(HttpProblem refusal) {
    if (state.compareAndSet(State.WAITING, State.DONE)) {
      future.completeExceptionally(refusal);
    }
  }

  /** Ends it without messages; false when it is being served or over. */
  boolean endEmpty() {
    boolean ended = state.compareAndSet(State.WAITING, State.DONE);
    if (ended) {
      future.complete(nothing());
    }
    return ended;
  }

  @Override
  public void answer() {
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
    if (why.isForNextTerm()) {
      inDoubt = false;
      waitForTerm();
    } else if (inDoubt && endsInDoubt()) {
      endDoubted();
    } else {
      if (why.inDoubt()) {
        // Its client gets none of it, should it turn out to be leased.
        cancelled = true;
      }
      state.set(State.DONE);
      future.completeExceptionally(why);
    }
  }

  /** Whether a pop in doubt may end empty. With auto-ack that would hide lost messages. */
  private boolean endsInDoubt() {
    return waits && !request.autoAck();
  }

  /** Ends it without messages; what it may have been leased is given back once that is known. */
  private void endDoubted() {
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
      endDoubted();
    }
  }

  @Override
  public void allowHold(boolean allowed) {
    mayHold = allowed;
    if (!allowed && held) {
      endWait();
    }
  }

  /** Keeps a pop waiting that found nothing; false when its caller does not allow that. */
  boolean hold() {
    held = true;
    return mayHold;
  }

  @Override
  public void cancel() {
    cancelled = true;
    if (state.compareAndSet(State.WAITING, State.DONE)) {
      future.cancel(false);
      calls.forget(this);
    } else if (state.get() == State.DONE && !future.isCompletedExceptionally()) {
      calls.giveBack(this, future.getNow(PopResult.EMPTY).leaseId());
    }
  }
}
