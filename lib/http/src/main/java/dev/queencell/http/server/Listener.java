package dev.queencell.http.server;

import dev.queencell.http.link.AsyncClient;
import dev.queencell.http.selector.ClientProbes;
import dev.queencell.http.selector.SelectorConnector;
import dev.queencell.http.tls.Tls;
import dev.queencell.platform.process.ServerHeapPlan;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Server;

/**
 * A server's listening socket and its connection settings, tuned for many connections with small
 * messages.
 *
 * @param tls null for plain HTTP
 * @param connectionsMax a connection above this limit waits until another one ends
 * @param shares closes connections before that limit is reached; null for none
 * @param accepted the connections of an {@link EarlyAcceptor}, which the server takes first
 * @param idleTimeoutMs after which a connection without a request is closed
 */
public record Listener(
    ServerSocketChannel socket,
    Tls tls,
    ClientProbes probes,
    int connectionsMax,
    ConnectionShares shares,
    Queue<SocketChannel> accepted,
    long idleTimeoutMs) {
  /** Longer than load balancers keep an idle connection by default. */
  public static final long IDLE_TIMEOUT_MS_DEFAULT = 300_000;

  private static final int ACCEPT_QUEUE = 4096;

  /**
   * The buffer that Jetty reads a request into. On the heap, and small: thousands of clients may
   * send at once, and in a small cell neither direct memory nor heap is there for that.
   */
  private static final int INPUT_BUFFER_BYTES = 16 * 1024;

  private static final int SMALL_INPUT_BUFFER_BYTES = 4 * 1024;

  /** Beyond so many connections a request gets the small buffer, whatever the heap. */
  private static final int CROWD = 1_024;

  /**
   * The size of a connection's header cache: none. Jetty keeps it in a trie that takes a hundred
   * bytes of heap for each byte of this, on every connection.
   */
  private static final int HEADER_CACHE_BYTES = 0;

  static final int REQUEST_HEADER_BYTES_MAX = 16 * 1024;

  private static final long SILENT_CONNECTION_END_MS = 50;

  /** Takes as many connections as the heap and the file descriptors allow. */
  public Listener(ServerSocketChannel socket, Tls tls, ClientProbes probes) {
    this(socket, tls, probes, ServerHeapPlan.OWN.connectionsMax(tls != null));
  }

  /** Takes so many connections, first come first served. */
  public Listener(ServerSocketChannel socket, Tls tls, ClientProbes probes, int connectionsMax) {
    this(socket, tls, probes, connectionsMax, null, new ArrayDeque<>(), IDLE_TIMEOUT_MS_DEFAULT);
  }

  /** Shares its connections among tenants. */
  public Listener(
      ServerSocketChannel socket,
      Tls tls,
      ClientProbes probes,
      ConnectionShares shares,
      Queue<SocketChannel> accepted) {
    this(socket, tls, probes, shares.connectionsMax(), shares, accepted, IDLE_TIMEOUT_MS_DEFAULT);
  }

  public Listener withIdleTimeoutMs(long timeoutMs) {
    return new Listener(socket, tls, probes, connectionsMax, shares, accepted, timeoutMs);
  }

  /** Opens a port for plain HTTP with the usual probes, see {@link #bind}. */
  public static Listener on(String host, int port) {
    return new Listener(bind(host, port), null, ClientProbes.DEFAULT);
  }

  /**
   * The listening socket that this process inherited as its standard input. The parent keeps it
   * open for the next process. Never close it: that closes standard output and error too.
   */
  public static Optional<ServerSocketChannel> inherited() {
    try {
      return System.inheritedChannel() instanceof ServerSocketChannel socket
          ? Optional.of(socket)
          : Optional.empty();
    } catch (IOException e) {
      throw new IllegalStateException("can't inherit the socket from standard input: " + e, e);
    }
  }

  /**
   * Opens a port. From here on clients may connect and send requests, which are served once a
   * server is started on it.
   *
   * @param port 0 takes a free one
   * @throws IllegalStateException when the address can't be bound
   */
  public static ServerSocketChannel bind(String host, int port) {
    try {
      var socket = ServerSocketChannel.open();
      try {
        return socket
            .setOption(StandardSocketOptions.SO_REUSEADDR, true)
            .bind(new InetSocketAddress(host, port), ACCEPT_QUEUE);
      } catch (IOException | RuntimeException e) {
        socket.close();
        throw e;
      }
    } catch (IOException | RuntimeException e) {
      throw new IllegalStateException(
          "can't listen on %s:%d: %s".formatted(host, port, HttpServer.rootMessage(e)), e);
    }
  }

  /**
   * Builds Jetty's connector; {@code client}, unless null, makes its calls on the connector's
   * selectors.
   */
  SelectorConnector connector(
      Server server, int selectors, RequestDispatcher dispatcher, AsyncClient client) {
    var http = new HttpConfiguration();
    http.setSendServerVersion(false);
    // Rendered once a second for all responses.
    http.setSendDateHeader(true);
    http.setRequestHeaderSize(REQUEST_HEADER_BYTES_MAX);
    var factory = new Connections(http, dispatcher);
    factory.setInputBufferSize(
        ServerHeapPlan.OWN.isSmall() ? SMALL_INPUT_BUFFER_BYTES : INPUT_BUFFER_BYTES);
    http.setHeaderCacheSize(HEADER_CACHE_BYTES);
    // A signature covers the values of headers as they were sent, not as the cache spells them.
    http.setHeaderCacheCaseSensitive(true);
    http.setUseInputDirectByteBuffers(false);
    http.setUseOutputDirectByteBuffers(false);
    // Names are in the paths, in whatever spelling: see RequestPath.
    http.setUriCompliance(UriCompliance.UNSAFE);
    Consumer<SelectorConnector> onStart = client == null ? started -> {} : client::attach;
    var connector = new SelectorConnector(server, selectors, factory, probes, onStart);
    if (tls != null) {
      tls.secure(connector, http);
    }
    if (inherited().filter(socket::equals).isPresent()) {
      connector.shareListener();
    }
    if (client != null) {
      // Requests that are batched here cross a link together, and share the next server's wake-ups
      // too.
      connector.paceTurns();
    }
    connector.takeFirst(accepted);
    try {
      connector.open(socket);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    connector.setIdleTimeout(idleTimeoutMs);
    connector.setShutdownIdleTimeout(SILENT_CONNECTION_END_MS);
    // What is over the limit waits in the accept queue and is refused by the kernel when that is
    // full.
    connector.addBean(new NetworkConnectionLimit(connectionsMax, connector));
    if (shares != null) {
      connector.addBean(shares);
    }
    return connector;
  }

  /**
   * The factory of a {@link ServerConnection} for each client, and of Jetty's own connection for
   * each request that the fast path can't serve.
   */
  private static final class Connections extends HttpConnectionFactory {
    private final RequestDispatcher dispatcher;

    Connections(HttpConfiguration http, RequestDispatcher dispatcher) {
      super(http);
      this.dispatcher = dispatcher;
    }

    @Override
    public Connection newConnection(Connector connector, EndPoint endPoint) {
      var connection =
          new ServerConnection(
              endPoint,
              (SelectorConnector) connector,
              dispatcher,
              getHttpConfiguration(),
              bridge -> jettyConnection(connector, bridge));
      return configure(connection, connector, endPoint);
    }

    /** A request that waits unread keeps Jetty's buffer, and thousands may wait. */
    private Connection jettyConnection(Connector connector, EndPoint bridge) {
      var connection = (AbstractConnection) super.newConnection(connector, bridge);
      if (connector.getConnectedEndPoints().size() > CROWD) {
        connection.setInputBufferSize(SMALL_INPUT_BUFFER_BYTES);
      }
      return connection;
    }
  }
}
