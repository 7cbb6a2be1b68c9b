package dev.queencell.client.internal.http;

import dev.queencell.client.internal.json.JsonBytes;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.Serial;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.concurrent.TimeUnit;
import org.apache.hc.core5.http.ContentLengthStrategy;
import org.apache.hc.core5.http.impl.io.ChunkedInputStream;
import org.apache.hc.core5.http.impl.io.ContentLengthInputStream;
import org.apache.hc.core5.http.impl.io.IdentityInputStream;
import org.apache.hc.core5.http.impl.io.SessionInputBufferImpl;
import org.apache.hc.core5.io.Closer;

/**
 * One HTTP/1.1 connection, used by one request at a time.
 *
 * <p>The socket has no timeout, because a timed read on a virtual thread wakes the JDK's timer
 * thread twice. The connection records a deadline instead, and the pool's watchdog calls {@link
 * #expire}.
 */
final class Connection {
  /**
   * An idle connection is closed before the server's own idle timeout can cut it during a request.
   */
  static final long IDLE_MAX_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** A connection that is this close to its end is not used again. */
  private static final long IDLE_MARGIN_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** See {@link Reuse}. */
  private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** How long to wait for a response after a half-close, which the server may ignore. */
  private static final long HALF_CLOSED_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final int RESPONSE_MAX_BYTES = 64 * 1024 * 1024;
  private static final int BUFFER_BYTES = 4096;

  /** The channel copies each read and write through a native buffer of this size at most. */
  private static final int TRANSFER_BYTES = 128 * 1024;

  private static final byte[] EMPTY = new byte[0];

  /** Null behind a proxy, which only a plain socket can use. */
  private final SocketChannel channel;

  private final Socket tcp;
  private final ByteBuffer probe = ByteBuffer.allocate(1);
  private final SessionInputBufferImpl buffer =
      new SessionInputBufferImpl(BUFFER_BYTES, ResponseHead.LIMITS.getMaxLineLength());

  /** The socket under TLS, or {@link #tcp} itself. */
  private Socket socket;

  private InputStream in;
  private OutputStream out;
  private boolean reusable;
  private volatile long lastActiveNanos = System.nanoTime();
  private volatile long silenceMaxNanos = Long.MAX_VALUE;
  private volatile boolean expired;
  private volatile boolean halfClosed;

  /** Signals that the connection or its TLS handshake was not made in time. */
  static final class ConnectTimeoutException extends SocketTimeoutException {
    @Serial private static final long serialVersionUID = 1;

    ConnectTimeoutException(InetSocketAddress address) {
      super("no connection to " + address + " in time");
    }
  }

  Connection(Proxy proxy) throws IOException {
    channel = proxy.type() == Proxy.Type.DIRECT ? SocketChannel.open() : null;
    tcp = channel == null ? new Socket(proxy) : channel.socket();
  }

  /** Takes a local port before {@link #open}, if one is free. */
  void bind() {
    try {
      tcp.bind(null);
      // After an orderly close nobody could use the port for a minute.
      tcp.setSoLinger(true, 0);
    } catch (IOException e) {
      // Connecting finds a port that is shared with connections to other servers, or fails too.
    }
  }

  /** Connects, with TLS to the named host unless {@code tls} is null. */
  void open(InetSocketAddress address, String host, Tls tls, long connectMs, long handshakeMs)
      throws IOException {
    socket = tcp;
    try {
      tcp.setTcpNoDelay(true);
      tcp.setKeepAlive(true);
      tcp.connect(address, Math.clamp(connectMs, 1, Integer.MAX_VALUE));
      // A tunnel keeps the timeout with which it was made.
      tcp.setSoTimeout(0);
      if (tls != null) {
        allowSilence(TimeUnit.MILLISECONDS.toNanos(handshakeMs));
        socket = tls.handshake(tcp, host, address.getPort());
      }
    } catch (IOException e) {
      throw expired || e instanceof SocketTimeoutException
          ? new ConnectTimeoutException(address)
          : e;
    }
    out = socket.getOutputStream();
    in =
        new FilterInputStream(socket.getInputStream()) {
          @Override
          public int read(byte[] bytes, int offset, int length) throws IOException {
            int count = super.read(bytes, offset, Math.min(length, TRANSFER_BYTES));
            lastActiveNanos = System.nanoTime();
            return count;
          }
        };
  }

  /**
   * Writes the start of a request and then its rest, and reads the whole response.
   *
   * @param whenSent runs after the writing and before the reading
   */
  ResponseHead.Response exchange(
      JsonBytes start, JsonBytes rest, int restLength, long timeoutMs, Runnable whenSent)
      throws IOException {
    reusable = false;
    allowSilence(TimeUnit.MILLISECONDS.toNanos(timeoutMs));
    try {
      out.write(start.buffer(), 0, start.length());
      // The copy of a body need not live through a long wait for the response.
      start.discard();
      boolean whole = write(rest, restLength);
      whenSent.run();
      ResponseHead head;
      do {
        // Waiting here keeps the parser's frames off the stack that a virtual thread parks with.
        if (!buffer.hasBufferedData() && buffer.fillBuffer(in) < 0) {
          throw new EOFException("the server closed the connection without a response");
        }
        head = new ResponseHead(buffer, in);
      } while (head.status() < 200);
      long length = head.bodyLength();
      var body = length == 0 ? EMPTY : readBody(length);
      boolean staysOpen = length != ContentLengthStrategy.UNDEFINED && !head.closes();
      reusable = whole && staysOpen && !buffer.hasBufferedData();
      allowSilence(IDLE_MAX_NANOS);
      return head.response(body, lastActiveNanos);
    } catch (IOException e) {
      throw expired ? new SocketTimeoutException("no data received for " + timeoutMs + " ms") : e;
    }
  }

  /** False when the server stopped reading: its refusal of a large body may still be there. */
  private boolean write(JsonBytes bytes, int length) {
    try {
      for (int at = 0; at < length; at += TRANSFER_BYTES) {
        out.write(bytes.buffer(), at, Math.min(TRANSFER_BYTES, length - at));
        lastActiveNanos = System.nanoTime();
      }
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private byte[] readBody(long length) throws IOException {
    if (length > RESPONSE_MAX_BYTES) {
      throw new IOException("response of " + length + " bytes is over the limit");
    }
    if (length > 0) {
      var body = new byte[(int) length];
      // The stream throws when the response ends early.
      new ContentLengthInputStream(buffer, in, length).readNBytes(body, 0, body.length);
      return body;
    }
    var stream =
        length == ContentLengthStrategy.CHUNKED
            ? new ChunkedInputStream(buffer, in, ResponseHead.LIMITS)
            : new IdentityInputStream(buffer, in);
    var body = stream.readNBytes(RESPONSE_MAX_BYTES + 1);
    if (body.length > RESPONSE_MAX_BYTES) {
      throw new IOException("response is over " + RESPONSE_MAX_BYTES + " bytes");
    }
    return body;
  }

  private void allowSilence(long nanos) {
    lastActiveNanos = System.nanoTime();
    silenceMaxNanos = nanos;
  }

  /** Whether a request timed out; a half-closed one may get no response, and does not count. */
  boolean timedOut() {
    return expired && !halfClosed;
  }

  /** Whether the last exchange left the connection fit for another. */
  boolean reusable() {
    return reusable && !halfClosed;
  }

  /**
   * Shuts down the output after a request has been written, and shortens the wait for its response;
   * callable from any thread.
   */
  void halfClose() {
    halfClosed = true;
    allowSilence(HALF_CLOSED_SILENCE_NANOS);
    try {
      socket.shutdownOutput();
    } catch (IOException e) {
      close();
    }
  }

  /**
   * Whether an idle connection is still open at both ends, and not about to expire. A server may
   * close it at any time, so every reuse checks, with one non-blocking read. Any byte there, such
   * as the closing record of TLS, also spoils the connection.
   */
  boolean alive() {
    if (expired || System.nanoTime() - lastActiveNanos >= IDLE_MAX_NANOS - IDLE_MARGIN_NANOS) {
      return false;
    }
    try {
      if (channel == null) {
        return staysSilent();
      }
      channel.configureBlocking(false);
      boolean silent = channel.read(probe) == 0;
      channel.configureBlocking(true);
      return silent;
    } catch (IOException e) {
      return false;
    }
  }

  boolean isStale() {
    return System.nanoTime() - lastActiveNanos > FRESH_NANOS;
  }

  /** Without a channel, the shortest read waits for a millisecond. */
  private boolean staysSilent() throws IOException {
    tcp.setSoTimeout(1);
    try {
      var ignored = tcp.getInputStream().read();
      return false;
    } catch (SocketTimeoutException e) {
      tcp.setSoTimeout(0);
      return true;
    }
  }

  /** The time left until the connection times out; callable from any thread. */
  long timeLeftNanos(long nowNanos) {
    return silenceMaxNanos - Math.max(0, nowNanos - lastActiveNanos);
  }

  /** Ends the request in flight with a timeout; callable from any thread. */
  void expire() {
    expired = true;
    close();
  }

  /**
   * Closes the connection and frees its TLS state, which may be native memory. Not during a
   * request.
   */
  void dispose() {
    close();
    Closer.closeQuietly(socket);
  }

  /** Callable from any thread. */
  void close() {
    Closer.closeQuietly(tcp);
  }
}
