package dev.queencell.proxy.egress;

import dev.queencell.http.tls.HandshakeShare;
import dev.queencell.platform.share.FairQueue;
import java.net.SocketTimeoutException;
import java.util.concurrent.locks.LockSupport;

/**
 * Paces new TLS connections to the CPU time of a {@link HandshakeShare}. Tenants take turns, and
 * every second turn goes to one that had no other handshake waiting. So endpoints that close every
 * connection hardly delay a tenant that needs just one.
 *
 * <p>Thread-safe.
 */
final class HandshakeTurns {
  /** Charged when a handshake begins; what it takes beyond that is charged at its end. */
  private static final long ADVANCE_NS = 4_000_000;

  /** A virtual thread has no CPU clock, and the wall clock also runs in a pause of the process. */
  private static final long CHARGE_NS_MAX = 40_000_000;

  /** The deadline has passed before the call's turn. */
  static final class NoTurnException extends SocketTimeoutException {
    private static final long serialVersionUID = 1;
  }

  private record Waiter(String tenant, Thread thread) {}

  // Guarded by the monitor.
  private final FairQueue<String, Waiter> first = new FairQueue<>(Waiter::tenant);
  private final FairQueue<String, Waiter> further = new FairQueue<>(Waiter::tenant);
  private final HandshakeShare share =
      new HandshakeShare(Runtime.getRuntime().availableProcessors(), System.nanoTime());
  private boolean wasFirst;
  private long nextAtNs = System.nanoTime();

  /** Returns when the tenant may begin a handshake. */
  void await(String tenant, CallDeadline deadline) throws NoTurnException {
    var waiter = new Waiter(tenant, Thread.currentThread());
    synchronized (this) {
      (first.waits(tenant) || further.waits(tenant) ? further : first).add(waiter);
    }
    try {
      for (long waitNs = tryBegin(waiter); waitNs > 0; waitNs = tryBegin(waiter)) {
        if (deadline.hasPassed() || waiter.thread.isInterrupted()) {
          throw new NoTurnException();
        }
        LockSupport.parkNanos(Math.min(waitNs, deadline.leftNs()));
      }
    } finally {
      leave(waiter);
    }
  }

  /** Charges a handshake that has ended, for its time without the waits for the server. */
  synchronized void ended(long busyNs) {
    if (busyNs > ADVANCE_NS) {
      charge(Math.min(busyNs, CHARGE_NS_MAX) - ADVANCE_NS);
    }
  }

  private void charge(long ns) {
    long nowNs = System.nanoTime();
    nextAtNs = nowNs + share.charge(ns, nowNs);
  }

  private FairQueue<String, Waiter> inTurn() {
    return further.isEmpty() || (!wasFirst && !first.isEmpty()) ? first : further;
  }

  /** Takes the turn and returns 0, or returns how long to wait before the next try. */
  private synchronized long tryBegin(Waiter waiter) {
    var queue = inTurn();
    if (!waiter.equals(queue.peek())) {
      return Long.MAX_VALUE;
    }
    long waitNs = nextAtNs - System.nanoTime();
    if (waitNs > 0) {
      return waitNs;
    }
    queue.poll(_ -> true);
    wasFirst = queue.equals(first);
    charge(ADVANCE_NS);
    return 0;
  }

  private synchronized void leave(Waiter waiter) {
    first.remove(waiter);
    further.remove(waiter);
    var next = inTurn().peek();
    if (next != null) {
      LockSupport.unpark(next.thread);
    }
  }
}
