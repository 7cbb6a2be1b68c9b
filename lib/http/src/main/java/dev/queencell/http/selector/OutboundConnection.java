package dev.queencell.http.selector;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;

/**
 * The callbacks for registering an outgoing connection to another server with the HTTP server's
 * Jetty connector ({@link SelectorConnector}), whose selector threads then serve it.
 */
public interface OutboundConnection {
  int CONNECT_TIMEOUT_MS = 2_000;

  /** Opens a socket in blocking mode. Blocks for the DNS lookup and the connect. */
  static SocketChannel connect(String host, int port) throws IOException {
    var channel = SocketChannel.open();
    try {
      var target = new InetSocketAddress(host, port);
      channel.socket().connect(target, CONNECT_TIMEOUT_MS);
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      return channel;
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  /** Makes Jetty's connection for the socket. */
  Connection connection(EndPoint endPoint, Executor executor);

  /** The selector serves the connection. */
  void opened();

  /** The selector could not take the connection. */
  void failed();
}
