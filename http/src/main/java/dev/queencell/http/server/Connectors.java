package dev.queencell.http.server;

import dev.queencell.http.link.AsyncClient;
import dev.queencell.http.selector.ClientProbes;
import dev.queencell.http.selector.WatchedConnector;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ServerSocketChannel;
import java.util.function.Consumer;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;

/** Makes Jetty's listener on an open port, set up for many connections with small messages. */
final class Connectors {
  /**
   * What each connection reads into while a request is under way. On the heap, and small: thousands
   * of clients may send at once, and in a small cell neither dispatcher memory nor heap is there
   * for that.
   */
  private static final int INPUT_BUFFER_BYTES = 16 * 1024;

  private static final int INPUT_BUFFER_SMALL_HEAP_BYTES = 4 * 1024;

  private static final long SMALL_HEAP_BYTES = 512L * 1024 * 1024;

  /**
   * Header fields that a connection remembers: none. Jetty keeps them in a trie that takes a
   * hundred bytes of heap for each byte of this, on every connection.
   */
  private static final int HEADER_CACHE_BYTES = 0;

  private static final int REQUEST_HEADER_BYTES_MAX = 16 * 1024;

  /** A parked pop is silent for minutes, so idleness says nothing about a connection's health. */
  private static final long IDLE_TIMEOUT_MS = 300_000;

  private static final long SILENT_CONNECTION_END_MS = 50;

  private Connectors() {}

  /**
   * A listener that its server starts.
   *
   * @param client calls others on its selectors; null for none
   * @param tls null for plain HTTP
   */
  static ServerConnector open(
      Server server,
      ServerSocketChannel socket,
      int selectors,
      int connectionsMax,
      ClientProbes probes,
      AsyncClient client,
      Tls tls) {
    var http = new HttpConfiguration();
    http.setSendServerVersion(false);
    // Rendered once a second for all answers.
    http.setSendDateHeader(true);
    http.setRequestHeaderSize(REQUEST_HEADER_BYTES_MAX);
    var factory = new HttpConnectionFactory(http);
    long heapBytes = Runtime.getRuntime().maxMemory();
    factory.setInputBufferSize(
        heapBytes < SMALL_HEAP_BYTES ? INPUT_BUFFER_SMALL_HEAP_BYTES : INPUT_BUFFER_BYTES);
    http.setHeaderCacheSize(HEADER_CACHE_BYTES);
    http.setUseInputDirectByteBuffers(false);
    http.setUseOutputDirectByteBuffers(false);
    // Names are in the paths, in whatever spelling: see RequestPath.
    http.setUriCompliance(UriCompliance.UNSAFE);
    Consumer<WatchedConnector> onStart = client == null ? started -> {} : client::attach;
    var connector = new WatchedConnector(server, selectors, factory, probes, onStart);
    if (tls != null) {
      tls.secure(connector, http);
    }
    try {
      connector.open(socket);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    connector.setIdleTimeout(IDLE_TIMEOUT_MS);
    connector.setShutdownIdleTimeout(SILENT_CONNECTION_END_MS);
    // What is over the limit waits in the accept queue and is refused by the kernel when that is
    // full.
    connector.addBean(new NetworkConnectionLimit(connectionsMax, connector));
    return connector;
  }
}
