package dev.queencell.client.internal.http;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.hc.core5.http.ConnectionRequestTimeoutException;

/**
 * The pool of connections to one server. The most recently used connection is taken first, so that
 * only a few stay in use. While any is open, a watchdog thread closes those that have timed out.
 * Thread-safe.
 */
final class ConnectionPool {
  /** Shorter waits are not counted: a busy machine takes that long for a free connection. */
  private static final long WAIT_MIN_NANOS = 5_000_000;

  private static final long WATCH_PAUSE_MIN_NANOS = 10_000_000;

  /**
   * Linux connects from even ports, about 14,000, and searches for milliseconds when those run out.
   * It binds to odd ones. So the connections between these two numbers are bound first.
   */
  private static final int CROWD_MIN = 8_000;

  private static final int CROWD_MAX = 20_000;

  private final String host;
  private final int port;
  final Tls tls;
  final PoolLimits limits;

  /** The pool that watches and closes this pool's connections: this pool itself, or its parent. */
  private final ConnectionPool owner;

  private final Semaphore slots;
  private final LongAdder waits = new LongAdder();
  private final Set<Connection> open = new HashSet<>();
  private final ArrayDeque<Connection> idle = new ArrayDeque<>();
  private Thread watchdog;
  private boolean closed;

  /** The shortest timeout of any request so far. */
  private volatile long timeoutMinMs = Long.MAX_VALUE;

  /**
   * Opens nothing yet.
   *
   * @param tls null for plain HTTP
   * @param parent shares its watchdog, which is a platform thread; null for none
   */
  ConnectionPool(String host, int port, Tls tls, PoolLimits limits, ConnectionPool parent) {
    this.host = host;
    this.port = port;
    this.tls = tls;
    this.limits = limits;
    slots = new Semaphore(limits.connectionsMax(), true);
    owner = parent == null ? this : parent;
  }

  /** Requests so far that waited, whether they got a connection or not. */
  long waits() {
    return waits.sum();
  }

  /** A connection for one request, after which the caller calls {@link #release}. */
  Connection lease(long timeoutMs, Reuse reuse) throws IOException {
    if (timeoutMs < owner.timeoutMinMs) {
      owner.watchMoreOften(timeoutMs);
    }
    awaitSlot(timeoutMs);
    try {
      for (var kept = takeIdle(); kept != null; kept = takeIdle()) {
        if (kept.alive() && reuse.takes(kept.isStale())) {
          return kept;
        }
        discard(kept);
      }
      return connect(Math.min(timeoutMs, limits.responseTimeoutMs()));
    } catch (IOException | RuntimeException | Error e) {
      slots.release();
      throw e;
    }
  }

  void release(Connection connection) {
    if (!connection.reusable() || !keep(connection)) {
      discard(connection);
    }
    if (connection.timedOut()) {
      discardIdle();
    }
    slots.release();
  }

  /** A gateway that has dropped one connection has most likely dropped the older ones too. */
  private void discardIdle() {
    for (var kept = takeIdle(); kept != null; kept = takeIdle()) {
      discard(kept);
    }
  }

  private synchronized void watchMoreOften(long timeoutMs) {
    timeoutMinMs = Math.min(timeoutMinMs, Math.min(timeoutMs, limits.responseTimeoutMs()));
    LockSupport.unpark(watchdog);
  }

  /** Half-closes a connection, and wakes the watchdog for its shorter deadline. */
  void halfClose(Connection connection) {
    connection.halfClose();
    synchronized (owner) {
      LockSupport.unpark(owner.watchdog);
    }
  }

  private void awaitSlot(long timeoutMs) throws IOException {
    try {
      if (slots.tryAcquire(0, TimeUnit.MILLISECONDS)) {
        return;
      }
      long waitStartNanos = System.nanoTime();
      boolean found = slots.tryAcquire(timeoutMs, TimeUnit.MILLISECONDS);
      if (System.nanoTime() - waitStartNanos >= WAIT_MIN_NANOS) {
        waits.increment();
      }
      if (!found) {
        throw new ConnectionRequestTimeoutException("timed out waiting for a free connection");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }

  /** Tries the host's addresses in turn. */
  private Connection connect(long timeoutMs) throws IOException {
    var proxy = proxy();
    var addresses = addresses(proxy);
    for (int i = 0; ; i++) {
      var connection = owner.watched(new Connection(proxy));
      try {
        if (owner.isCrowded()) {
          connection.bind();
        }
        connection.open(addresses.get(i), host, tls, limits.connectTimeoutMs(), timeoutMs);
        return connection;
      } catch (IOException | RuntimeException e) {
        discard(connection);
        if (i == addresses.size() - 1) {
          throw e;
        }
      }
    }
  }

  /** The HTTP proxy of the JVM's settings, or else their SOCKS proxy. */
  private Proxy proxy() {
    return proxy(tls == null ? "http" : "https", Proxy.Type.HTTP)
        .or(() -> proxy("socket", Proxy.Type.SOCKS))
        .orElse(Proxy.NO_PROXY);
  }

  private Optional<Proxy> proxy(String scheme, Proxy.Type type) {
    var server = URI.create(scheme + "://" + host + ":" + port);
    return Stream.ofNullable(ProxySelector.getDefault())
        .flatMap(selector -> selector.select(server).stream())
        .filter(proxy -> proxy.type() == type)
        .findFirst();
  }

  /** Behind an HTTP proxy, only the proxy may be able to resolve the host's name. */
  private List<InetSocketAddress> addresses(Proxy proxy) throws IOException {
    return proxy.type() == Proxy.Type.HTTP
        ? List.of(InetSocketAddress.createUnresolved(host, port))
        : Stream.of(InetAddress.getAllByName(host))
            .map(each -> new InetSocketAddress(each, port))
            .toList();
  }

  private synchronized Connection watched(Connection connection) {
    if (closed) {
      connection.close();
      throw new TransportClosedException();
    }
    open.add(connection);
    if (watchdog == null) {
      watchdog = Thread.ofPlatform().daemon().name("queen-timeouts").start(this::watch);
    }
    return connection;
  }

  private synchronized boolean isCrowded() {
    return open.size() > CROWD_MIN && open.size() <= CROWD_MAX;
  }

  private synchronized Connection takeIdle() {
    return idle.pollLast();
  }

  private synchronized boolean keep(Connection connection) {
    return !closed && idle.size() < limits.idleConnectionsMax() && idle.add(connection);
  }

  private void discard(Connection connection) {
    connection.dispose();
    synchronized (owner) {
      owner.open.remove(connection);
    }
  }

  /** No pause is longer than the shortest timeout, so a new request need not wake this loop. */
  private void watch() {
    for (var all = toWatch(); !all.isEmpty(); all = toWatch()) {
      long now = System.nanoTime();
      long pause = Math.min(TimeUnit.MILLISECONDS.toNanos(timeoutMinMs), Connection.IDLE_MAX_NANOS);
      for (var connection : all) {
        long leftNanos = connection.timeLeftNanos(now);
        if (leftNanos > 0) {
          pause = Math.min(pause, leftNanos);
        } else {
          connection.expire();
          forget(connection);
        }
      }
      LockSupport.parkNanos(Math.max(pause, WATCH_PAUSE_MIN_NANOS));
    }
  }

  private synchronized List<Connection> toWatch() {
    if (open.isEmpty()) {
      watchdog = null;
    }
    return List.copyOf(open);
  }

  private synchronized void forget(Connection connection) {
    open.remove(connection);
    idle.remove(connection);
  }

  /** Ends all connections. */
  void close() {
    List<Connection> all;
    synchronized (this) {
      closed = true;
      all = List.copyOf(open);
      open.clear();
      idle.clear();
      LockSupport.unpark(watchdog);
    }
    all.forEach(Connection::close);
  }
}
