package dev.queencell.http.server;

import dev.queencell.http.link.LinkServer;
import dev.queencell.http.selector.ClientEndPoint;
import dev.queencell.http.selector.SelectorConnector;
import dev.queencell.http.selector.SelectorThread;
import dev.queencell.http.tls.TlsConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's HTTP connection, with or without TLS. It parses each request's line and headers, and
 * offers an ordinary request (uncompressed, of known length) to the non-blocking handlers as a
 * {@link DirectExchange}. Jetty serves every other request through a {@link JettyBridge}. Either
 * way the next request starts here.
 *
 * <p>The connection keeps reading while a request is in flight, up to one buffer. So it notices a
 * disconnect, and the socket's registration with the selector never changes: a small request costs
 * one read and one write. A body that is larger than the buffer stays in the socket until its route
 * asks for it, so thousands of requests may wait at little cost.
 *
 * <p>Confined to the selector's thread, unless a method says otherwise.
 */
final class ServerConnection extends AbstractConnection {
  private static final Logger LOG = LoggerFactory.getLogger(ServerConnection.class);

  /** A selector that takes longer for one read has stopped. */
  private static final long PROBE_MS_MAX = 10_000;

  /** One read of a head. It holds most small requests whole, and little of a large body. */
  private static final int HEAD_READ_BYTES = 1024;

  private enum State {
    /** Waits for a head, or for the rest of one. */
    HEAD,
    /** {@link #exchange} is under way. */
    DIRECT,
    /** Jetty reads a request through {@link #bridge}. */
    JETTY_READS,
    /** Jetty has read its request, and is responding. */
    JETTY_RESPONDS,
    /** The last response is out; bytes are discarded until the client closes, up to a bound. */
    CLOSING
  }

  final SelectorThread selector;
  final SelectorConnector connector;
  final Input input;

  /** Null when the socket closed before its address was read. */
  final InetAddress peer;

  /** See {@link ConnectionExchange#remember}. */
  volatile Object remembered;

  /** See {@link ConnectionExchange#isSurplus}. */
  volatile boolean isSurplus;

  private final ClientEndPoint socket;
  private final RequestDispatcher dispatcher;
  private final HttpConfiguration http;
  private final Function<EndPoint, Connection> jetty;
  private final RequestHead head;
  private final Runnable read = this::read;
  private final Callback fillable =
      Callback.from(InvocationType.NON_BLOCKING, this::onFillable, _ -> close());

  private volatile boolean isDrained;
  private State state = State.HEAD;
  private long bytesAtLastResponse;
  private boolean bridgesNoBody;
  private boolean hasHadTurn;
  private volatile boolean awaitsTurn;
  private DirectExchange exchange;
  private volatile JettyBridge bridge;
  private volatile long requests;
  private volatile long responses;

  /**
   * @param jetty makes Jetty's HTTP connection for an end point
   */
  ServerConnection(
      EndPoint endPoint,
      SelectorConnector connector,
      RequestDispatcher dispatcher,
      HttpConfiguration http,
      Function<EndPoint, Connection> jetty) {
    super(endPoint, connector.getExecutor());
    this.socket = ClientEndPoint.of(endPoint);
    this.selector = socket.selector();
    this.connector = connector;
    this.dispatcher = dispatcher;
    this.http = http;
    this.jetty = jetty;
    this.head = new RequestHead(http, dispatcher.names);
    this.input = new Input(endPoint, selector.readBuffer());
    this.peer =
        socket.getRemoteSocketAddress() instanceof InetSocketAddress at ? at.getAddress() : null;
  }

  boolean isSecure() {
    return socket.getConnection() instanceof TlsConnection;
  }

  @Override
  public void onOpen() {
    super.onOpen();
    awaitBytes();
  }

  /** Asks the selector for the next bytes. Any thread may call it, also repeatedly. */
  void awaitBytes() {
    if (socket.getConnection() instanceof TlsConnection tls && tls.hasDeferredAlert()) {
      // The alert has left the socket, so the selector would not report it.
      selector.later(() -> {
        if (!hasWholeRequest() && tls.releaseAlert()) {
          read();
        }
      });
    } else {
      tryFillInterested(fillable);
    }
  }

  @Override
  public void onFillable() {
    if (socket.getConnection() instanceof TlsConnection tls && tls.needsKeyExchange()) {
      tls.exchangeKeys(peer, this::awaitBytes);
    } else {
      selector.soonest(read);
    }
  }

  private void read() {
    if (state == State.JETTY_READS) {
      bridge.onReadable();
    } else {
      advance(true);
    }
  }

  /** Takes the step that the state and the input allow, and asks for more input. */
  private void advance(boolean isReadable) {
    try {
      if (isReadable && wantsBytes() && !(state == State.DIRECT && exchange.awaitsBody())) {
        fill();
      }
      switch (state) {
        case HEAD -> takeHead();
        case DIRECT -> exchange.onInput();
        case JETTY_READS -> {}
        case JETTY_RESPONDS -> {
          if (hasClientEnded()) {
            bridge.disconnect.report();
          }
        }
        case CLOSING -> {
          input.discard();
          if (input.hasEnded() || input.bytesRead() - bytesAtLastResponse > UnreadBody.BYTES_MAX) {
            close();
          }
        }
      }
      input.keep();
      if (wantsBytes() && equals(getEndPoint().getConnection())) {
        awaitBytes();
      }
    } catch (RuntimeException | Error e) {
      LOG.error("a client's connection failed", e);
      input.discard();
      close();
    }
  }

  private boolean hasWholeRequest() {
    return state == State.DIRECT
        ? exchange.bodyBytesLeft() <= input.unreadBytes()
        : state == State.JETTY_RESPONDS;
  }

  private void fill() {
    if (hasWholeRequest() && socket.getConnection() instanceof TlsConnection tls) {
      tls.readDeferringAlert(() -> input.fill(wantedBytes()));
    } else {
      input.fill(wantedBytes());
    }
  }

  /** Whether the client has closed its side, of the socket or of TLS. */
  boolean hasClientEnded() {
    return input.hasEnded()
        || (socket.getConnection() instanceof TlsConnection tls && tls.hasDeferredAlert());
  }

  /** Resumes reading from the client, after a chunk of its response had to wait. */
  void readOn() {
    if (wantsBytes() && getEndPoint().isOpen()) {
      awaitBytes();
    }
  }

  private boolean wantsBytes() {
    return !input.hasEnded()
        && !awaitsTurn
        && state != State.JETTY_READS
        // Each read would restart the timeout of a stalled response.
        && !(state == State.DIRECT && exchange.isWriting())
        && wantedBytes() > 0;
  }

  /** How many more bytes may be read before a route asks for them. */
  private int wantedBytes() {
    if (state == State.HEAD && head.headBytes() == input.unreadBytes()) {
      return HEAD_READ_BYTES;
    }
    int bufferBytes = selector.readBuffer().capacity();
    // A disconnect shows only behind the client's last byte, so a part of a body tells nothing.
    boolean isEndOutOfReach = state == State.DIRECT && exchange.bodyBytesLeft() >= bufferBytes;
    return (isEndOutOfReach ? 1 : bufferBytes) - input.unreadBytes();
  }

  private void takeHead() {
    if (input.isEmpty()) {
      if (input.hasEnded()) {
        close();
      }
      return;
    }
    boolean isOver = parseHead();
    if (!isOver && !input.hasEnded()) {
      return;
    }
    if (!hasHadTurn) {
      awaitsTurn = true;
      var authorization = head.fields == null ? null : head.fields.get(HttpHeader.AUTHORIZATION);
      dispatcher.firstRequests(selector).add(authorization, peer, this::takeTurn);
      return;
    }
    requests = getMessagesIn() + 1;
    if (!isOver || !head.isOrdinary() || !(head.upgrades ? upgrade() : begin())) {
      beginBridge();
    }
    head.reset();
  }

  /** Reads and parses as much of the head as has arrived; true when it is whole, or malformed. */
  private boolean parseHead() {
    while (!head.parse(input.unread())) {
      if (input.fill(HEAD_READ_BYTES) == 0) {
        return false;
      }
    }
    return true;
  }

  private void takeTurn() {
    hasHadTurn = true;
    awaitsTurn = false;
    if (socket.isOpen()) {
      advance(false);
    }
  }

  /** Whether the first request waits among the {@link FirstRequests}. Any thread may call it. */
  boolean awaitsTurn() {
    return awaitsTurn;
  }

  private boolean begin() {
    int start = input.unread().position();
    input.skip(head.headBytes());
    state = State.DIRECT;
    var begun = new DirectExchange(this, head);
    exchange = begun;
    if (dispatcher.beginDirect(begun)) {
      begun.onInput();
      return true;
    }
    exchange = null;
    input.unread().position(start);
    return false;
  }

  /** Makes the connection a link, if the request asks for one and the server offers it. */
  private boolean upgrade() {
    if (!LinkServer.isUpgradeRequest(head.method, head.path, head.fields)
        || !dispatcher.takesLink()) {
      return false;
    }
    input.skip(head.headBytes());
    // The protocol forbids bytes before the response to the upgrade.
    if (!input.isEmpty() || !LinkServer.upgrade(socket, connector, dispatcher)) {
      close();
    }
    state = State.CLOSING;
    return true;
  }

  private void beginBridge() {
    state = State.JETTY_READS;
    bridgesNoBody = head.isOrdinary() && head.bodyBytes() == 0;
    var begun = new JettyBridge(this, input.handOver(), http, getExecutor());
    begun.setConnection(jetty.apply(begun));
    bridge = begun;
    begun.getConnection().onOpen();
  }

  /** Jetty has read its request; the bytes after it are this connection's again. */
  void takeInputBack(JettyBridge from) {
    if (state == State.JETTY_READS && from.equals(bridge)) {
      input.takeBack(from.rest);
      state = State.JETTY_RESPONDS;
      advance(false);
    }
  }

  /** Jetty has responded to its request. Later calls for the same bridge do nothing. */
  void endBridge(JettyBridge ended) {
    if (ended.equals(bridge)) {
      // Tasks from different threads may overtake each other.
      takeInputBack(ended);
      bridge = null;
      ended.getConnection().onClose(null);
      endRequest(ended.isOutputShutdown(), bridgesNoBody);
    }
  }

  /** The response of {@link #exchange} is out, or has failed. */
  void endExchange(boolean closes, boolean isBodyRead) {
    exchange = null;
    dispatcher.ended();
    endRequest(closes, isBodyRead);
  }

  private void endRequest(boolean closes, boolean isBodyRead) {
    responses = requests;
    bytesAtLastResponse = input.bytesRead();
    restoreIdleTimeout();
    // With unread bytes, a close would reset the connection, and the client could lose the
    // response.
    if (closes && isSurplus && isBodyRead && input.isEmpty()) {
      close();
    } else if (closes) {
      getEndPoint().shutdownOutput();
    }
    state = closes || !socket.isOpen() ? State.CLOSING : State.HEAD;
    if (!input.isEmpty() || input.hasEnded()) {
      // In a later turn, so that pipelined requests neither nest nor hold up other connections.
      selector.later(() -> advance(false));
    } else {
      awaitBytes();
    }
  }

  /** Reads the socket once; true when the client has ended its side. */
  boolean probeClient() {
    advance(true);
    return hasClientEnded();
  }

  /** Has the selector {@linkplain #probeClient probe the client}. Only for other threads. */
  boolean awaitProbe() {
    return CompletableFuture.supplyAsync(this::probeClient, selector::later)
        .completeOnTimeout(false, PROBE_MS_MAX, TimeUnit.MILLISECONDS)
        .join();
  }

  /**
   * Ends the connection soon, unless a request has begun to arrive. Any thread may call it.
   *
   * @return true once the connection has no request, and can't begin another one
   */
  boolean drain() {
    if (!isDrained) {
      selector.later(this::endIfIdle);
    }
    return isDrained;
  }

  private void endIfIdle() {
    if (state == State.HEAD) {
      advance(true);
    }
    if (state == State.HEAD && input.isEmpty()) {
      onIdle();
    }
    isDrained = state == State.CLOSING;
  }

  /** See {@link ConnectionExchange#shortenIdleTimeout}. Any thread may call it. */
  void shortenIdleTimeout(long silenceMsMax) {
    socket.notIdle();
    socket.setIdleTimeout(Math.min(connector.getIdleTimeout(), silenceMsMax));
  }

  /** Any thread may call it. A stopping server keeps its own, shorter timeout. */
  void restoreIdleTimeout() {
    if (socket.getIdleTimeout() != connector.getIdleTimeout() && !connector.isShutdown()) {
      socket.setIdleTimeout(connector.getIdleTimeout());
    }
  }

  /** Called on the scheduler's thread. */
  @Override
  public boolean onIdleExpired(TimeoutException timeout) {
    var bridged = bridge;
    if (bridged != null) {
      bridged.onIdle(timeout);
      return false;
    }
    long progress = progress();
    selector.later(() -> {
      if (progress == progress() && !awaitsTurn) {
        onIdle();
      }
    });
    return false;
  }

  private long progress() {
    return input.bytesRead() + responses;
  }

  private void onIdle() {
    switch (state) {
      case HEAD -> {
        getEndPoint().shutdownOutput();
        state = State.CLOSING;
      }
      case DIRECT -> exchange.onIdle();
      case CLOSING -> close();
      case JETTY_READS, JETTY_RESPONDS -> {}
    }
  }

  /** Called on any thread, when the socket has closed or the connection has become a link. */
  @Override
  public void onClose(Throwable cause) {
    super.onClose(cause);
    var bridged = bridge;
    if (bridged != null) {
      bridged.disconnect.report();
      bridged.getConnection().close();
    }
    selector.later(() -> {
      if (state == State.DIRECT) {
        exchange.onClosed();
      } else if (bridge != null && !bridge.equals(bridged)) {
        bridge.disconnect.report();
        bridge.getConnection().close();
      }
    });
  }

  @Override
  public long getMessagesIn() {
    return requests;
  }

  @Override
  public long getMessagesOut() {
    return responses;
  }

  @Override
  public long getBytesIn() {
    return input.bytesRead();
  }
}
