package dev.queencell.http.selector;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import jdk.net.ExtendedSocketOptions;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.Scheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Jetty connector that enables TCP keep-alive on client connections, and assigns new connections
 * to its selectors round robin. The selectors also serve outgoing connections to other servers,
 * which don't count towards the connection limit.
 */
public final class SelectorConnector extends ServerConnector {
  private static final Logger LOG = LoggerFactory.getLogger(SelectorConnector.class);

  /**
   * One acceptor thread. Without one Jetty accepts in its selector, and there a limit that is
   * reached and left again within one turn of the selector closes the listener for good.
   */
  private static final int ACCEPTORS = 1;

  /**
   * How many accepted connections may wait for their selector. A selector opens all that wait in
   * one turn, so a flood of new connections would hold up the requests on the open ones. Far fewer
   * would slow the opening down: each batch waits for two threads to be scheduled.
   */
  private static final int OPENING_MAX = 256;

  /** The same for clients that connected during start-up: cold code should serve some first. */
  private static final int EARLY_OPENING_MAX = 16;

  private static final long OPENING_POLL_NANOS = 200_000;

  /** After this wait a connection is accepted even though the selectors are stalled. */
  private static final long OPENING_WAIT_NANOS_MAX = 100_000_000;

  /**
   * The same for a client that connected during start-up. A server that has just started makes few
   * turns, and the last of those clients would time out behind the first.
   */
  private static final long EARLY_WAIT_NANOS_MAX = 1_000_000;

  /** How soon the thread that accepts from a shared listener notices a hand-over. */
  private static final int SHARED_ACCEPT_TIMEOUT_MS = 200;

  private static final long HANDED_OVER_POLL_NANOS = 10_000_000;

  /** The selector that a connection is being registered with; Jetty has no parameter for it. */
  private static final ScopedValue<SelectorThread> WANTED = ScopedValue.newInstance();

  /** Outbound connections that a selector has yet to take. */
  private final Map<SelectableChannel, OutboundConnection> registering = new ConcurrentHashMap<>();

  private final AtomicInteger opening = new AtomicInteger();
  private final ClientProbes probes;
  private final Consumer<SelectorConnector> onStart;
  private final CountDownLatch acceptorEnded = new CountDownLatch(ACCEPTORS);
  private Queue<SocketChannel> accepted = new ArrayDeque<>();
  private boolean isListenerShared;
  private boolean isPaced;
  private volatile boolean isHandedOver;
  private volatile boolean respondsWithClose;

  /**
   * The attachment of a client's socket that moves to another selector: a factory for its new
   * connection there.
   */
  private record Moved(Function<ClientEndPoint, Connection> connection) {}

  /** A listener that calls {@code onStart} as soon as its selectors run. */
  public SelectorConnector(
      Server server,
      int selectors,
      HttpConnectionFactory factory,
      ClientProbes probes,
      Consumer<SelectorConnector> onStart) {
    this.probes = probes;
    this.onStart = onStart;
    // After a malformed head, two of Jetty's threads use the request's buffer, and one may fill it
    // after the other has released it. From a pool, those bytes would begin another client's
    // request.
    super(server, null, null, ByteBufferPool.NON_POOLING, ACCEPTORS, selectors, factory);
  }

  /** Its selectors, once it has started. */
  public List<SelectorThread> selectors() {
    return List.copyOf(getSelectorManager().getBeans(SelectorThread.class));
  }

  /** Has a selector serve a connection that was opened here. */
  public void register(
      SelectorThread selector, SocketChannel channel, OutboundConnection outbound) {
    registering.put(channel, outbound);
    ScopedValue.where(WANTED, selector).run(() -> getSelectorManager().accept(channel, outbound));
  }

  /**
   * Replaces a client's connection by one that the given selector serves. Call this in a turn of
   * the socket's present selector, with nothing left to read or to write.
   */
  public void upgrade(
      ClientEndPoint socket, SelectorThread selector, Function<ClientEndPoint, Connection> next) {
    // A socket that moves counts twice for a moment, and a listener at its limit would close it.
    if (selector.equals(socket.selector()) || !isAccepting()) {
      socket.upgrade(next.apply(socket));
    } else {
      var channel = socket.release();
      ScopedValue.where(WANTED, selector)
          .run(() -> getSelectorManager().accept(channel, new Moved(next)));
    }
  }

  @Override
  public void accept(int acceptorId) throws IOException {
    long start = System.nanoTime();
    long waitNanosMax = accepted.isEmpty() ? OPENING_WAIT_NANOS_MAX : EARLY_WAIT_NANOS_MAX;
    int openingMax = accepted.isEmpty() ? OPENING_MAX : EARLY_OPENING_MAX;
    while (opening.get() >= openingMax && System.nanoTime() - start < waitNanosMax) {
      LockSupport.parkNanos(OPENING_POLL_NANOS);
    }
    if (!accepted.isEmpty()) {
      serve(accepted.remove());
    } else if (isListenerShared) {
      acceptShared();
    } else {
      super.accept(acceptorId);
    }
  }

  /** Sets, before the start, the connections that were already accepted. */
  public void takeFirst(Queue<SocketChannel> connections) {
    accepted = connections;
  }

  /**
   * Declares, before the start, that the next process of this service inherits the listening
   * socket.
   */
  public void shareListener() {
    isListenerShared = true;
  }

  /** Has the selectors follow a {@link TurnPace}; call this before the start. */
  public void paceTurns() {
    isPaced = true;
  }

  public boolean isListenerShared() {
    return isListenerShared;
  }

  /** Closes each connection after its next response. */
  public void endKeepAlive() {
    respondsWithClose = true;
  }

  public boolean hasClients() {
    return getConnectedEndPoints().stream().anyMatch(ClientEndPoint.class::isInstance);
  }

  /** The number of accepted clients whose first request has not arrived. */
  public long clientsWithoutRequest() {
    return opening.get() + clients().filter(client -> client.getMessagesIn() == 0).count();
  }

  /** The clients' connections, above TLS where they have it. */
  public Stream<Connection> clients() {
    return getConnectedEndPoints().stream()
        .filter(ClientEndPoint.class::isInstance)
        .map(end -> end.getConnection() instanceof SslConnection tls ? tls.getSslEndPoint() : end)
        .map(EndPoint::getConnection);
  }

  /** Leaves new connections in the accept queue of the shared listener, for the next process. */
  public void handOver() throws InterruptedException {
    isHandedOver = true;
    // The thread may also wait for the limit on connections, and then accepts nothing anyway.
    var _ = acceptorEnded.await(2L * SHARED_ACCEPT_TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  /** Jetty sends {@code Connection: close} with every response of a connector that is shut down. */
  @Override
  public boolean isShutdown() {
    return respondsWithClose || super.isShutdown();
  }

  /** Closing an inherited listener would also close standard output and error, and so the log. */
  @Override
  public void close() {
    if (!isListenerShared) {
      super.close();
    }
  }

  private void acceptShared() throws IOException {
    if (isHandedOver) {
      acceptorEnded.countDown();
      LockSupport.parkNanos(HANDED_OVER_POLL_NANOS);
      return;
    }
    var listener = ((ServerSocketChannel) getTransport()).socket();
    listener.setSoTimeout(SHARED_ACCEPT_TIMEOUT_MS);
    try {
      serve(listener.accept().getChannel());
    } catch (SocketTimeoutException e) {
      // Nobody connected; Jetty calls again.
    }
  }

  private void serve(SocketChannel client) throws IOException {
    client.configureBlocking(false);
    configure(client.socket());
    getSelectorManager().accept(client);
  }

  @Override
  protected void doStart() throws Exception {
    // No request may come before the outbound side is ready.
    setAccepting(false);
    super.doStart();
    onStart.accept(this);
    setAccepting(true);
  }

  /**
   * Closing the listener ends the acceptor thread. An interrupt would leak the connection that it
   * is just accepting. Only a thread that waits for the connection limit needs one.
   */
  @Override
  protected void interruptAcceptors() {
    if (!isAccepting()) {
      super.interruptAcceptors();
    }
  }

  @Override
  protected SelectorManager newSelectorManager(
      Executor executor, Scheduler scheduler, int selectors) {
    return new Manager(executor, scheduler, selectors);
  }

  @Override
  protected SocketChannelEndPoint newEndPoint(
      SocketChannel channel, ManagedSelector selector, SelectionKey key) {
    if (key.attachment() instanceof OutboundConnection) {
      return new SocketChannelEndPoint(channel, selector, key, getScheduler());
    }
    probeWhenSilent(channel);
    var client = new ClientEndPoint(channel, (SelectorThread) selector, key, getScheduler());
    client.setIdleTimeout(getIdleTimeout());
    return client;
  }

  /**
   * Has the kernel probe a client that stays silent: one whose machine or network is gone sends
   * neither an end nor a reset, and its parked request would keep its slot until its own timeout.
   */
  private void probeWhenSilent(SocketChannel channel) {
    try {
      channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
      channel.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, probes.afterSeconds());
      channel.setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, probes.intervalSeconds());
      channel.setOption(ExtendedSocketOptions.TCP_KEEPCOUNT, probes.probes());
    } catch (IOException | UnsupportedOperationException e) {
      // It has gone already, or the system has no such probes: its own timeout ends it.
      LOG.debug("no probes on {}: {}", channel, e.toString());
    }
  }

  private final class Manager extends ServerConnectorManager {
    Manager(Executor executor, Scheduler scheduler, int selectors) {
      super(executor, scheduler, selectors);
    }

    @Override
    protected ManagedSelector newSelector(int id) {
      double cpus = TurnPace.CPU_SHARE * Runtime.getRuntime().availableProcessors();
      var pace = isPaced ? new TurnPace(cpus, System.nanoTime()) : null;
      return new SelectorThread(this, id, pace, () -> opening.get() > 0);
    }

    @Override
    protected ManagedSelector chooseSelector() {
      return WANTED.isBound() ? WANTED.get() : super.chooseSelector();
    }

    @Override
    public Connection newConnection(SelectableChannel channel, EndPoint endPoint, Object attachment)
        throws IOException {
      return switch (attachment) {
        case OutboundConnection outbound -> outbound.connection(endPoint, getExecutor());
        case Moved moved -> moved.connection.apply((ClientEndPoint) endPoint);
        case null, default -> super.newConnection(channel, endPoint, attachment);
      };
    }

    @Override
    public void connectionOpened(Connection connection, Object attachment) {
      super.connectionOpened(connection, attachment);
      if (attachment instanceof OutboundConnection outbound) {
        registering.remove(((SocketChannelEndPoint) connection.getEndPoint()).getChannel());
        outbound.opened();
      } else {
        opening.decrementAndGet();
      }
    }

    /**
     * Only a client's connection counts for the connection limit, so only its close is reported.
     */
    @Override
    protected void endPointClosed(EndPoint endPoint) {
      if (endPoint instanceof ClientEndPoint) {
        super.endPointClosed(endPoint);
      } else {
        onEndPointClosed(endPoint);
      }
    }

    @Override
    protected void onAccepting(SelectableChannel channel) {
      if (!registering.containsKey(channel)) {
        opening.incrementAndGet();
        super.onAccepting(channel);
      }
    }

    @Override
    protected void onAccepted(SelectableChannel channel) {
      if (!registering.containsKey(channel)) {
        super.onAccepted(channel);
      }
    }

    @Override
    protected void onAcceptFailed(SelectableChannel channel, Throwable cause, Object attachment) {
      var outbound = registering.remove(channel);
      if (outbound == null) {
        opening.decrementAndGet();
        super.onAcceptFailed(channel, cause, attachment);
      } else {
        outbound.failed();
      }
    }
  }
}
