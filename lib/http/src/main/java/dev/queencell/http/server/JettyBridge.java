package dev.queencell.http.server;

import dev.queencell.http.selector.ClientWatch;
import dev.queencell.http.selector.Disconnect;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpParser;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable;

/**
 * An adapter end point through which Jetty's own HTTP connection serves one request of a client's
 * {@link ServerConnection}, when that can't serve it on its own non-blocking fast path. Jetty reads
 * only the bytes of that request, and writes straight to the client. When Jetty tries to read the
 * next request, the {@code ServerConnection} takes over again.
 *
 * <p>A parser finds the end of the request. A malformed request has no end, so Jetty's response to
 * it is the last one of the connection. Thread-safe.
 */
final class JettyBridge extends AbstractEndPoint implements ClientWatch.Source {
  final ServerConnection connection;
  final Disconnect disconnect = new Disconnect();
  private final EndPoint client;
  private final Executor threads;
  private final HttpParser framing;

  /** The bytes that the connection had read before. Guarded by this, as is the parser. */
  private final ByteBuffer early;

  /** The bytes behind the request; null until Jetty has read the request's last byte. */
  volatile ByteBuffer rest;

  JettyBridge(
      ServerConnection connection, ByteBuffer early, HttpConfiguration http, Executor threads) {
    super(null);
    this.connection = connection;
    this.client = connection.getEndPoint();
    this.early = early;
    this.threads = threads;
    this.framing = RequestHead.parser(new EndOfRequest(), http);
  }

  static JettyBridge of(Request request) {
    return (JettyBridge) request.getConnectionMetaData().getConnection().getEndPoint();
  }

  @Override
  public synchronized int fill(ByteBuffer buffer) throws IOException {
    if (rest != null) {
      return 0;
    }
    int filled = early.hasRemaining() ? BufferUtil.append(buffer, early) : client.fill(buffer);
    if (filled <= 0) {
      return filled;
    }
    var fresh = buffer.slice(buffer.limit() - filled, filled);
    framing.parseNext(fresh);
    if (!framing.isState(HttpParser.State.END)) {
      return filled;
    }
    int excess = fresh.remaining();
    buffer.limit(buffer.limit() - excess);
    rest = ByteBuffer.allocate(excess + early.remaining()).put(fresh).put(early).flip();
    connection.selector.later(() -> connection.takeInputBack(this));
    return filled - excess;
  }

  @Override
  protected synchronized void needsFillInterest() {
    if (rest != null) {
      connection.selector.later(() -> connection.endBridge(this));
    } else if (early.hasRemaining()) {
      connection.selector.later(this::onReadable);
    } else {
      connection.awaitBytes();
    }
  }

  /** Lets Jetty read, on the selector's thread unless its reader may block. */
  void onReadable() {
    var interest = getFillInterest();
    if (interest.getCallbackInvocationType() == Invocable.InvocationType.NON_BLOCKING) {
      interest.fillable();
    } else {
      threads.execute(interest::fillable);
    }
  }

  /** A request whose client is watched is exempt from the idle timeout. */
  void onIdle(TimeoutException timeout) {
    if (!disconnect.isWatched()) {
      onIdleExpired(timeout);
    }
  }

  @Override
  public ClientWatch watch(Runnable onGone) {
    return disconnect.watch(onGone);
  }

  @Override
  public boolean hasClientEnded() {
    return connection.awaitProbe();
  }

  @Override
  public boolean flush(ByteBuffer... buffers) throws IOException {
    return client.flush(buffers);
  }

  @Override
  public void write(Callback callback, ByteBuffer... buffers) {
    client.write(callback, buffers);
  }

  @Override
  public Callback cancelWrite(Throwable cause) {
    return client.cancelWrite(cause);
  }

  @Override
  protected void onIncompleteFlush() {
    throw new IllegalStateException("the client's end point does all writing");
  }

  @Override
  protected void doShutdownOutput() {
    client.shutdownOutput();
  }

  /**
   * Jetty closes as soon as its last response is out. With unread bytes that would reset the
   * connection, and a client that is still sending would lose the response. So the connection
   * lingers instead.
   */
  @Override
  protected void doClose() {
    if (client.isOpen() && client.isOutputShutdown()) {
      connection.selector.later(() -> connection.endBridge(this));
    } else {
      client.close();
    }
  }

  @Override
  public long getIdleTimeout() {
    return client.getIdleTimeout();
  }

  @Override
  public void setIdleTimeout(long timeoutMs) {
    client.setIdleTimeout(timeoutMs);
  }

  @Override
  public SocketAddress getLocalSocketAddress() {
    return client.getLocalSocketAddress();
  }

  @Override
  public SocketAddress getRemoteSocketAddress() {
    return client.getRemoteSocketAddress();
  }

  @Override
  public SslSessionData getSslSessionData() {
    return client.getSslSessionData();
  }

  @Override
  public Object getTransport() {
    return client;
  }

  /** An HTTP parser handler that only detects the end of a request, and ignores its content. */
  private static final class EndOfRequest implements HttpParser.RequestHandler {
    @Override
    public void startRequest(String method, String target, HttpVersion version) {}

    @Override
    public void parsedHeader(HttpField field) {}

    @Override
    public boolean headerComplete() {
      return false;
    }

    @Override
    public boolean content(ByteBuffer bytes) {
      return false;
    }

    @Override
    public boolean contentComplete() {
      return false;
    }

    @Override
    public boolean messageComplete() {
      return true;
    }

    @Override
    public void earlyEOF() {}
  }
}
