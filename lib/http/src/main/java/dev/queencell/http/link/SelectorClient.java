package dev.queencell.http.link;

import dev.queencell.http.selector.OutboundConnection;
import dev.queencell.http.selector.SelectorConnector;
import dev.queencell.http.selector.SelectorThread;
import dev.queencell.http.tls.Tls;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.thread.Scheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of the non-blocking HTTP client ({@link AsyncClient}) that belongs to one selector
 * thread: its links (connections that multiplex many requests) and its pool of idle HTTP
 * connections.
 */
final class SelectorClient {
  private static final Logger LOG = LoggerFactory.getLogger(SelectorClient.class);

  final SelectorThread selector;
  final IdleConnections idle = new IdleConnections();
  final SpareBuffer buffers = new SpareBuffer();
  private final SelectorConnector server;

  /** Null: every call goes over HTTP. */
  private final Links links;

  /** Null for plain HTTP. */
  private final Tls tls;

  SelectorClient(SelectorConnector server, SelectorThread selector, boolean links, Tls tls) {
    this.tls = tls;
    this.server = server;
    this.selector = selector;
    this.links = links ? new Links(this) : null;
  }

  void later(Runnable task) {
    selector.later(task);
  }

  Scheduler scheduler() {
    return server.getScheduler();
  }

  void register(SocketChannel channel, OutboundConnection outbound) throws IOException {
    channel.configureBlocking(false);
    server.register(selector, channel, outbound);
  }

  /** Sends a call over the link if it can, else over HTTP. On the selector's thread. */
  void send(Call call) {
    if (links == null || call.overHttp) {
      send(call, null);
    } else {
      links.send(call);
    }
  }

  /**
   * @param link null when the call's server has none
   */
  void send(Call call, LinkClient link) {
    if (call.isOver()) {
      return;
    }
    if (link != null && link.isLeaving()) {
      call.fail(ResponseReceiver.Failure.UNREACHABLE);
    } else if (link == null || !link.begin(call)) {
      sendOverHttp(call);
    }
  }

  /** Sends a call over HTTP. */
  void sendOverHttp(Call call) {
    for (var kept = idle.take(call.address); kept != null; kept = idle.take(call.address)) {
      if (!call.repeatable && kept.hasEnded()) {
        kept.close();
      } else if (call.sendOver(kept)) {
        return;
      }
    }
    connect(call);
  }

  /** Opens a connection for a call on a virtual thread, since the DNS lookup may block. */
  void connect(Call call) {
    Thread.ofVirtual().name("connect").start(new Connecting(call)::open);
  }

  /**
   * An attempt to open a new HTTP connection for one call, which is sent as soon as the connection
   * is open.
   */
  private final class Connecting implements OutboundConnection {
    private final Call call;
    private ClientConnection connection;

    Connecting(Call call) {
      this.call = call;
    }

    private void open() {
      try {
        register(OutboundConnection.connect(call.address.host(), call.address.port()), this);
      } catch (IOException | RuntimeException e) {
        LOG.debug("no connection to {}: {}", call.address, e.toString());
        call.findsNoServer();
      }
    }

    @Override
    public Connection connection(EndPoint endPoint, Executor executor) {
      if (tls == null) {
        connection = new ClientConnection(endPoint, executor, SelectorClient.this, call.address);
        return connection;
      }
      var secured = tls.connect(server.getServer().getByteBufferPool(), selector::later, endPoint);
      connection =
          new ClientConnection(
              secured.getSslEndPoint(), executor, SelectorClient.this, call.address);
      secured.getSslEndPoint().setConnection(connection);
      return secured;
    }

    @Override
    public void opened() {
      later(() -> {
        if (call.isOver()) {
          idle.keep(connection);
        } else if (call.sendOver(connection)) {
          connection.fillMore();
        } else {
          call.fail(ResponseReceiver.Failure.UNREACHABLE);
        }
      });
    }

    @Override
    public void failed() {
      call.failSoon(ResponseReceiver.Failure.UNREACHABLE);
    }
  }
}
