package dev.queencell.http.server;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.queencell.platform.share.FairQueue;
import java.net.InetAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Schedules the first requests of one selector's new connections fairly, round robin by credential
 * or IP address. The kernel's accept queue is FIFO, and serving a request costs several times as
 * much as opening its connection. Without this scheduling a new client would wait until a whole
 * flood of connections before it is served; with it, only until they are opened.
 *
 * <p>While connections keep arriving, the backlog is served with pauses, because the flood's
 * requests would use up the CPU that the opening needs. A pause also waits for runnable virtual
 * threads. After a start, each API key is thus looked up and cached before its other requests each
 * take a thread for the same lookup.
 *
 * <p>Holds at most one request for each connection. Confined to the selector's thread.
 */
final class FirstRequests {
  /**
   * A round has one request for each waiting sender, within these bounds, and then the sockets have
   * their turn. A busy selector makes few rounds, while its late responses make clients open
   * further connections.
   */
  private static final int ROUND_MIN = 16;

  private static final int ROUND_MAX = 256;

  /** A round ends when one sender has had so many turns. */
  private static final int SENDER_TURNS_MAX = 8;

  private static final long PAUSE_MS = 1;

  /** A virtual thread that computes for longer holds up no first request. */
  private static final long PAUSE_MS_MAX = 50;

  /** Without a new connection for so long, a backlog is served without pauses. */
  private static final long CALM_NANOS = 20_000_000;

  private record Waiting(Object sender, Runnable serve) {}

  private final FairQueue<Object, Waiting> waiting = new FairQueue<>(Waiting::sender);
  private final Executor soon;
  private final Executor afterPause;
  private boolean isRoundDue;
  private long addedAtNanos;

  FirstRequests(Executor selector) {
    this(selector, round -> runAfterPause(() -> selector.execute(round)));
  }

  private static void runAfterPause(Runnable action) {
    var behindThreads =
        CompletableFuture.delayedExecutor(PAUSE_MS, MILLISECONDS, Thread::startVirtualThread);
    var _ =
        CompletableFuture.runAsync(() -> {}, behindThreads)
            .completeOnTimeout(null, PAUSE_MS_MAX, MILLISECONDS)
            .thenRun(action);
  }

  FirstRequests(Executor selector, Executor selectorAfterPause) {
    this.soon = selector;
    this.afterPause = selectorAfterPause;
  }

  /**
   * Queues a request. Its sender is its unchecked credential, since many tenants may share an
   * address, and else its address.
   *
   * @param authorization null for none
   * @param peer null when it is not known
   */
  void add(String authorization, InetAddress peer, Runnable serve) {
    var sender = authorization == null ? Objects.requireNonNullElse(peer, "") : key(authorization);
    waiting.add(new Waiting(sender, serve));
    addedAtNanos = System.nanoTime();
    if (!isRoundDue) {
      isRoundDue = true;
      soon.execute(this::serveRound);
    }
  }

  /** In a signature of SQS, only the part before the first slash is the same in each request. */
  private static String key(String authorization) {
    int slash = authorization.indexOf('/');
    return slash < 0 ? authorization : authorization.substring(0, slash);
  }

  private void serveRound() {
    var first = waiting.peek().sender;
    int turns = 0;
    int requests = Math.clamp(waiting.tenants(), ROUND_MIN, ROUND_MAX);
    try {
      for (int served = 0; served < requests && !waiting.isEmpty(); served++) {
        if (waiting.peek().sender.equals(first) && ++turns > SENDER_TURNS_MAX) {
          break;
        }
        waiting.poll(_ -> true).serve.run();
      }
    } finally {
      isRoundDue = !waiting.isEmpty();
      if (isRoundDue) {
        (System.nanoTime() - addedAtNanos < CALM_NANOS ? afterPause : soon)
            .execute(this::serveRound);
      }
    }
  }
}
