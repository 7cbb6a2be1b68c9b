package dev.queencell.broker.api.http;

import dev.queencell.http.selector.ClientWatch;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A long poll: a request that waits for a result while its connection is watched for a disconnect.
 * Pops, SQS receives, fetches and ephemeral pops use it. The result races with the disconnect, and
 * {@link #moveTo} decides which came first. Messages that were leased for a client that can't
 * receive them are released.
 *
 * <p>A closed connection can't be distinguished from a half-closed one, so both get an empty
 * response. Waiting needs no thread.
 */
public class LongPoll<T> {
  private enum State {
    WAITING,
    /** The result came first, and goes to the client. */
    RESPONDING,
    /** The client disconnected first. */
    DISCONNECTED,
    /** The result can't reach the client: the request failed, or writing its response did. */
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

  /**
   * A long poll whose result is null after a timeout. Never completes or cancels {@code result}.
   */
  public static <T> LongPoll<T> of(
      BrokerExchange exchange, CompletableFuture<T> result, long waitNanos) {
    return new LongPoll<>(
        exchange, result.copy().completeOnTimeout(null, waitNanos, TimeUnit.NANOSECONDS));
  }

  /**
   * Blocks the request's thread until a wake-up or the timeout; false if the client disconnected.
   */
  public static boolean sleep(ThreadExchange exchange, CompletableFuture<?> woken, long waitNanos) {
    LongPoll<?> poll = of(exchange, woken, waitNanos);
    poll.then(_ -> {}, _ -> {});
    exchange.runUntil(() -> !poll.isWaiting());
    return poll.state == State.RESPONDING;
  }

  /**
   * Starts watching the client, and sets the steps that end the request. Call it once.
   *
   * @param response gets the result, or null when the client has disconnected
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

  /** Runs under the connection's lock, so the response is left to the request's executor. */
  protected void onDisconnect() {
    if (moveTo(State.DISCONNECTED)) {
      exchange.execute(() -> response.accept(null));
    }
  }

  /** Releases the result, because the client will not receive it. Does not respond. */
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

  /** Whether a result hides messages from other consumers until it is released. */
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
