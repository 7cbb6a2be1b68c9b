package dev.queencell.http.server;

import dev.queencell.http.selector.ClientEndPoint;
import dev.queencell.http.tls.TlsConnection;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Throttle;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.eclipse.jetty.io.Connection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shares a server's connection limit among tenants by closing connections, so that one more client,
 * such as a health check, can always connect. A connection belongs to the tenant of its last
 * request, and to "unknown" before its first.
 *
 * <p>A tenant over its own limit loses idle connections. When the server is nearly full, tenants
 * with more than an equal share lose their idle connections first, then all tenants do, and only
 * then the largest loses connections with a request in flight. A per-tenant quota ({@code Budget})
 * would refuse instead, but a connection's tenant is known only after it was accepted.
 *
 * <p>Beyond twice a tenant's limit a connection is surplus: its refusal is sent without delay, and
 * it is closed. Thousands that stayed for a second or two would survive a garbage collection, which
 * pauses all tenants while it copies them, and fill the old generation until a full collection is
 * due.
 *
 * <p>A request on a connection that keeps its tenant costs one map lookup. Thread-safe.
 */
public final class ConnectionShares implements Connection.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionShares.class);

  /** A connection that was used a moment ago is most likely about to be used again. */
  private static final long IDLE_MS_MIN = 1_000;

  private static final long SWEEP_INTERVAL_MS = 200;
  private static final long LOG_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

  /** One in this many of the listener's connections is kept free. */
  private static final int FREE_PARTS = 16;

  /** Unknown clients may keep one in this many. */
  private static final int UNKNOWN_PARTS = 4;

  /**
   * The burst and rate at which a tenant's connections count as surplus. The rest belong to clients
   * that reconnect after each refusal, which only a delayed response slows down.
   */
  private static final int SURPLUS_BURST = 5_000;

  private static final int SURPLUS_PER_SECOND = 50;

  /**
   * The open connections of one tenant, or of all unknown clients, and their limit. Guarded by the
   * monitor of the enclosing instance.
   */
  private static final class Holder {
    final String name;
    final Set<Connection> connections = new HashSet<>();
    final Throttle surplus = new Throttle(SURPLUS_PER_SECOND, SURPLUS_BURST, System.nanoTime());
    volatile long limit;
    volatile int count;

    Holder(String name, long limit) {
      this.name = name;
      this.limit = limit;
    }

    boolean isOver() {
      return count > limit;
    }
  }

  /**
   * The eviction priority of a connection when there are too many: earlier constants are closed
   * first.
   */
  private enum Rank {
    ENDED,
    IDLE_OVER_SHARE,
    IDLE,
    BUSY_OVER_SHARE,
    KEPT
  }

  private record Candidate(Connection connection, Rank rank, int holderCount, long idleMs) {}

  private static final Comparator<Candidate> EVICTION_ORDER =
      Comparator.comparing(Candidate::rank)
          .thenComparing(Comparator.comparingInt(Candidate::holderCount).reversed())
          .thenComparing(Comparator.comparingLong(Candidate::idleMs).reversed());

  private final int connectionsMax;
  private final int evictionThreshold;
  private final Holder unknown;
  private final Map<Connection, Holder> holders = new ConcurrentHashMap<>();
  private final LongAdder closed = new LongAdder();

  // Guarded by this object's monitor.
  private final Map<String, Holder> tenants = new HashMap<>();
  private final Set<Holder> overLimit = new HashSet<>();
  private boolean sweepIsDue;
  private boolean reliefIsDue;
  private long loggedAtNs = System.nanoTime() - LOG_INTERVAL_NS;

  public ConnectionShares(int connectionsMax) {
    this.connectionsMax = connectionsMax;
    this.evictionThreshold = connectionsMax - Math.max(1, connectionsMax / FREE_PARTS);
    this.unknown = new Holder("unknown clients", Math.max(1, connectionsMax / UNKNOWN_PARTS));
  }

  public int connectionsMax() {
    return connectionsMax;
  }

  /** The number of open client connections. */
  public int open() {
    return holders.size();
  }

  public BudgetUse use() {
    return new BudgetUse(open(), connectionsMax);
  }

  /** The number of connections that were closed to free capacity. */
  public long closed() {
    return closed.sum();
  }

  /**
   * Counts a request's connection for a tenant.
   *
   * @return false when the tenant has more connections than its limit
   */
  public boolean claim(ConnectionExchange request, String tenant, long limit) {
    var connection = request.connection;
    var holder = holders.get(connection);
    if (holder == null) {
      return true;
    }
    if (holder.limit != limit || !holder.name.equals(tenant)) {
      holder = move(connection, tenant, limit);
    }
    if (holder == null || !holder.isOver()) {
      return true;
    }
    connection.isSurplus =
        holder.count - limit > limit && holder.surplus.tryTake(1, System.nanoTime());
    return false;
  }

  private synchronized Holder move(Connection connection, String tenant, long limit) {
    var before = holders.get(connection);
    if (before == null) {
      return null;
    }
    leave(before, connection);
    var holder = tenants.computeIfAbsent(tenant, name -> new Holder(name, limit));
    holder.limit = limit;
    join(holder, connection);
    return holder;
  }

  @Override
  public synchronized void onOpened(Connection connection) {
    // Jetty also reports its own connections on the same socket.
    if (connection instanceof ServerConnection) {
      join(unknown, connection);
      if (holders.size() > evictionThreshold && !reliefIsDue) {
        reliefIsDue = true;
        Thread.ofVirtual().name("connection-relief").start(this::sweep);
      }
    }
  }

  @Override
  public synchronized void onClosed(Connection connection) {
    var holder = holders.remove(connection);
    if (holder != null) {
      leave(holder, connection);
    }
  }

  private void join(Holder holder, Connection connection) {
    holders.put(connection, holder);
    holder.connections.add(connection);
    holder.count = holder.connections.size();
    if (holder.isOver()) {
      overLimit.add(holder);
      sweepLater();
    }
  }

  private void leave(Holder holder, Connection connection) {
    holder.connections.remove(connection);
    holder.count = holder.connections.size();
    if (holder.connections.isEmpty()) {
      tenants.remove(holder.name, holder);
    }
  }

  private void sweepLater() {
    if (!sweepIsDue) {
      sweepIsDue = true;
      CompletableFuture.delayedExecutor(
              SWEEP_INTERVAL_MS, TimeUnit.MILLISECONDS, Thread::startVirtualThread)
          .execute(this::sweepWhenDue);
    }
  }

  private void sweepWhenDue() {
    synchronized (this) {
      sweepIsDue = false;
    }
    sweep();
  }

  private void sweep() {
    var evicted = choose();
    closed.add(evicted.size());
    evicted.forEach(connection -> ClientEndPoint.of(connection.getEndPoint()).close());
  }

  /** Takes the connections that are to be closed out of the count. */
  private synchronized List<Connection> choose() {
    var evicted = new ArrayList<Connection>();
    overLimit.removeIf(holder -> !holder.isOver());
    for (var holder : overLimit) {
      drop(holder.connections, holder.count - holder.limit, Rank.IDLE, evicted, holder.name);
    }
    if (holders.size() > evictionThreshold) {
      // Some more than needed, so that not every new connection takes a sweep.
      long excess = holders.size() - evictionThreshold + (connectionsMax - evictionThreshold) / 2L;
      drop(holders.keySet(), excess, Rank.BUSY_OVER_SHARE, evicted, "the listener");
    }
    // While nothing can go, sweeps keep their interval instead of following each new connection.
    reliefIsDue = holders.size() > evictionThreshold;
    if (reliefIsDue || !overLimit.isEmpty()) {
      sweepLater();
    }
    return evicted;
  }

  private void drop(
      Set<Connection> among, long count, Rank last, List<Connection> evicted, String whose) {
    int before = among.size();
    var chosen =
        among.stream()
            .map(connection -> candidate(connection, last == Rank.BUSY_OVER_SHARE))
            .filter(candidate -> candidate.rank.compareTo(last) <= 0)
            .sorted(EVICTION_ORDER)
            .limit(count)
            .map(Candidate::connection)
            .toList();
    chosen.forEach(this::onClosed);
    evicted.addAll(chosen);
    if (!chosen.isEmpty() && System.nanoTime() - loggedAtNs >= LOG_INTERVAL_NS) {
      loggedAtNs = System.nanoTime();
      LOG.warn("too many connections from {}: closing {} of {}", whose, chosen.size(), before);
    }
  }

  private Candidate candidate(Connection connection, boolean isListenerFull) {
    var holder = holders.get(connection);
    var socket = ClientEndPoint.of(connection.getEndPoint());
    long idleMs = socket.getIdleFor();
    boolean isOverShare = holder.count > Math.max(1, evictionThreshold / (tenants.size() + 1));
    boolean isIdle =
        connection.getMessagesIn() <= connection.getMessagesOut() && idleMs >= IDLE_MS_MIN;
    Rank rank;
    if (isListenerFull
        && unknown.isOver()
        && isIdle
        && socket.getConnection() instanceof TlsConnection tls
        && tls.needsKeyExchange()) {
      // Networks take turns, so only the handshakes of a flood wait this long.
      rank = Rank.ENDED;
    } else if (((ServerConnection) connection).awaitsTurn()
        || (connection.getBytesIn() == 0 && hasUnreadBytes(socket))) {
      // Its first request has come and waits: the connection only looks idle.
      rank = unknown.isOver() ? Rank.BUSY_OVER_SHARE : Rank.KEPT;
    } else if (isIdle && socket.isOutputShutdown()) {
      rank = Rank.ENDED;
    } else if (isIdle) {
      rank = isOverShare ? Rank.IDLE_OVER_SHARE : Rank.IDLE;
    } else {
      rank = isOverShare ? Rank.BUSY_OVER_SHARE : Rank.KEPT;
    }
    return new Candidate(connection, rank, holder.count, idleMs);
  }

  private static boolean hasUnreadBytes(ClientEndPoint socket) {
    try {
      return socket.getChannel().socket().getInputStream().available() > 0;
    } catch (IOException e) {
      return false;
    }
  }
}
