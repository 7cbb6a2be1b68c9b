package dev.queencell.http.link;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The pool of idle outgoing connections of one selector thread's HTTP client ({@link
 * SelectorClient}); the most recently used one is reused first.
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
    var connections = kept.get(address);
    return connections == null ? null : connections.pollLast();
  }

  void keep(ClientConnection connection) {
    synchronized (this) {
      connection.markIdle();
      kept.computeIfAbsent(connection.address, ignored -> new ArrayDeque<>()).addLast(connection);
    }
    connection.fillMore();
  }

  /** Removes a connection that has closed by itself. */
  synchronized void remove(ClientConnection connection) {
    var connections = kept.get(connection.address);
    if (connections != null) {
      connections.remove(connection);
    }
  }

  void closeAll(AsyncClient.Address address) {
    for (var one = take(address); one != null; one = take(address)) {
      one.close();
    }
  }

  /** Closes the connections that have been idle for a minute. */
  void closeExpired(long nanoTime) {
    var expired = new ArrayList<ClientConnection>();
    synchronized (this) {
      for (var connections : kept.values()) {
        while (!connections.isEmpty()
            && nanoTime - connections.peekFirst().idleSinceNanos >= IDLE_NANOS_MAX) {
          expired.add(connections.pollFirst());
        }
      }
      kept.values().removeIf(Deque::isEmpty);
    }
    expired.forEach(ClientConnection::close);
  }
}
