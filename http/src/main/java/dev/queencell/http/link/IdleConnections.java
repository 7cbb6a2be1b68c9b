package dev.queencell.http.link;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The connections of an {@link Outlet} that carry nothing now; the one that was used last is used
 * first.
 *
 * <p>Thread-safe.
 */
final class IdleConnections {
  /** Well below the five minutes after which a server here closes an idle connection. */
  private static final long IDLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);

  /** Guarded by this; the one used last is the last. */
  private final Map<AsyncClient.Address, Deque<ClientConnection>> kept = new HashMap<>();

  synchronized int count() {
    return kept.values().stream().mapToInt(Deque::size).sum();
  }

  /** Takes a connection to a server; null for none. */
  synchronized ClientConnection take(AsyncClient.Address address) {
    var those = kept.get(address);
    return those == null ? null : those.pollLast();
  }

  void keep(ClientConnection connection) {
    synchronized (this) {
      connection.rests();
      kept.computeIfAbsent(connection.address, ignored -> new ArrayDeque<>()).addLast(connection);
    }
    connection.fillMore();
  }

  /** Forgets a connection that has ended by itself. */
  synchronized void remove(ClientConnection connection) {
    var those = kept.get(connection.address);
    if (those != null) {
      those.remove(connection);
    }
  }

  void closeAll(AsyncClient.Address address) {
    for (var one = take(address); one != null; one = take(address)) {
      one.close();
    }
  }

  /** Closes those that were not used for a minute. */
  void closeRested(long nanoTime) {
    var rested = new ArrayList<ClientConnection>();
    synchronized (this) {
      for (var those : kept.values()) {
        while (!those.isEmpty() && nanoTime - those.peekFirst().restsSinceNanos >= IDLE_NANOS_MAX) {
          rested.add(those.pollFirst());
        }
      }
      kept.values().removeIf(Deque::isEmpty);
    }
    rested.forEach(ClientConnection::close);
  }
}
