package dev.queencell.proxy.egress;

import dev.queencell.http.tls.HandshakeShare;
import dev.queencell.platform.share.FairQueue;
import java.net.SocketTimeoutException;
import java.util.concurrent.locks.LockSupport;

/**
 * Paces new TLS connections to the CPU time of a {@link HandshakeShare}. Tenants take turns, so an
 * endpoint that closes every connection delays only its own tenant's calls.
 *
 * <p>Thread-safe.
 */
final class HandshakeTurns {
  /** An estimate: a handshake runs on a virtual thread, which has no CPU clock. */
  private static final long HANDSHAKE_NS = 5_000_000;

  private record Waiter(String tenant, Thread thread) {}

  // Guarded by the monitor.
  private final FairQueue<String, Waiter> waiting = new FairQueue<>(Waiter::tenant);
  private final HandshakeShare share =
      new HandshakeShare(Runtime.getRuntime().availableProcessors(), System.nanoTime());
  private long nextAtNs = System.nanoTime();

  /** Returns when the tenant may begin a handshake. */
  void await(String tenant, CallDeadline deadline) throws SocketTimeoutException {
    var waiter = new Waiter(tenant, Thread.currentThread());
    synchronized (this) {
      waiting.add(waiter);
    }
    try {
      for (long waitNs = tryBegin(waiter); waitNs > 0; waitNs = tryBegin(waiter)) {
        if (deadline.hasPassed() || waiter.thread.isInterrupted()) {
          throw new SocketTimeoutException("too many new connections wait in this cell");
        }
        LockSupport.parkNanos(Math.min(waitNs, deadline.leftNs()));
      }
    } finally {
      leave(waiter);
    }
  }

  /** Takes the turn and returns 0, or returns how long to wait before the next try. */
  private synchronized long tryBegin(Waiter waiter) {
    if (!waiter.equals(waiting.peek())) {
      return Long.MAX_VALUE;
    }
    long nowNs = System.nanoTime();
    if (nextAtNs - nowNs > 0) {
      return nextAtNs - nowNs;
    }
    waiting.poll(_ -> true);
    nextAtNs = nowNs + share.charge(HANDSHAKE_NS, nowNs);
    return 0;
  }

  private synchronized void leave(Waiter waiter) {
    waiting.remove(waiter);
    if (!waiting.isEmpty()) {
      LockSupport.unpark(waiting.peek().thread);
    }
  }
}
