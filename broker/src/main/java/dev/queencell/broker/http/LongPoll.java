package dev.queencell.broker.http;

import dev.queencell.http.selector.ClientWatch;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A request that waits for a result while its client is watched: a pop, an SQS receive, a fetch or
 * an ephemeral pop. The result and the client's disconnect race, and {@link #moveTo} decides which
 * was first. What was taken for a client that does not get it is given back.
 *
 * <p>A client that has closed its connection looks the same as one that has only ended its sending
 * side, so both are answered, with nothing. The wait itself needs no thread.
 */
public class LongPoll<T> {
  private enum State {
    WAITING,
    /** The result came first, and goes to the client. */
    RESPONDING,
    /** The client left first. */
    DISCONNECTED,
    /** The result does not reach the client: the request, or the write of its answer, failed. */
    ABANDONED;

    boolean allows(State next) {
      return this == WAITING || (this == RESPONDING && next == ABANDONED);
    }
  }

  private final BrokerExchange exchange;
  private final CompletableFuture<T> result;
  private volatile State state = State.WAITING;

  // Set by then(), before the watch can call back.
  private Consumer<T> response;
  private Consumer<RuntimeException> failed;

  private ClientWatch watch;

  protected LongPoll(BrokerExchange exchange, CompletableFuture<T> result) {
    this.exchange = exchange;
    this.result = result;
  }

  /** A wait whose result is null after a time. It leaves the future itself alone. */
  public static <T> LongPoll<T> of(
      BrokerExchange exchange, CompletableFuture<T> result, long waitNanos) {
    return new LongPoll<>(
        exchange, result.copy().completeOnTimeout(null, waitNanos, TimeUnit.NANOSECONDS));
  }

  /** Blocks a request's thread until it is woken or a time is over; false when its client left. */
  public static boolean sleep(ThreadExchange exchange, CompletableFuture<?> woken, long waitNanos) {
    LongPoll<?> poll = of(exchange, woken, waitNanos);
    poll.then(_ -> {}, _ -> {});
    exchange.runUntil(() -> !poll.isWaiting());
    return poll.state == State.RESPONDING;
  }

  /**
   * Starts to watch the client, and names the steps that end the request. Call it once.
   *
   * @param response gets the result, or null when the client has left
   * @param failed gets the result's failure, or what {@code response} throws
   */
  public final void then(Consumer<T> response, Consumer<RuntimeException> failed) {
    this.response = response;
    this.failed = failed;
    watch = exchange.watch(this::onDisconnect);
    if (result.isDone()) {
      onResult();
    } else {
      var _ = result.whenCompleteAsync((_, _) -> onResult(), exchange);
    }
  }

  private void onResult() {
    if (moveTo(State.RESPONDING)) {
      watch.close();
      exchange.then(result, this::deliver, failed);
    }
  }

  private void deliver(T value) {
    if (isLeased(value) && exchange.hasClientEnded()) {
      abandon();
      response.accept(null);
      return;
    }
    try {
      response.accept(value);
    } catch (RuntimeException | Error e) {
      abandon();
      throw e;
    }
  }

  /** Runs under the connection's lock, so it leaves the answer to the exchange's thread. */
  protected void onDisconnect() {
    if (moveTo(State.DISCONNECTED)) {
      exchange.execute(() -> response.accept(null));
    }
  }

  /** Gives the result back, because the client will not get it. Does not answer. */
  public final void abandon() {
    moveTo(State.ABANDONED);
  }

  protected final boolean isWaiting() {
    return state == State.WAITING;
  }

  /** Changes the state, if the present one allows that. Any thread may call it. */
  private boolean moveTo(State next) {
    State before;
    synchronized (this) {
      before = state;
      if (!before.allows(next)) {
        return false;
      }
      state = next;
    }
    if (before == State.WAITING) {
      onWaitOver();
    }
    if (next != State.RESPONDING) {
      giveBack();
    }
    return true;
  }

  /** Whether a result hides messages from other consumers until it is given back. */
  protected boolean isLeased(T value) {
    return false;
  }

  /** Called once, on any thread, whatever has ended the wait. */
  protected void onWaitOver() {}

  /** Cancels the wait, and releases what was taken for it. Called at most once, on any thread. */
  protected void giveBack() {
    result.cancel(false);
  }
}
