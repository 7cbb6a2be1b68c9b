package dev.queencell.http.server;

import dev.queencell.http.selector.ClientWatch;
import dev.queencell.http.selector.Disconnect;
import dev.queencell.http.selector.SelectorThread;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;

/**
 * A request that a process makes to its own server's handlers, without a socket. The handlers see
 * an ordinary exchange on a selector. The caller's thread plays the client: it waits for the
 * status, and reads the body with the same backpressure, one chunk at a time. Closing the exchange
 * before the response's end is a disconnect.
 */
public final class LocalExchange extends ConnectionExchange implements AutoCloseable {
  /** A part of the response that the caller has yet to read. */
  private record Chunk(ByteBuffer bytes, boolean isLast, Runnable onWritten, Runnable onFailed) {}

  private final SelectorThread selector;
  private final byte[] body;
  private final HttpFields.Mutable response = HttpFields.build();
  private final Disconnect disconnect = new Disconnect();

  /** Wakes the caller. A monitor would wake a virtual thread only by way of a third thread. */
  private final Semaphore news = new Semaphore(0);

  private int status;

  // Guarded by the monitor, which also publishes the status and the fields with the first chunk.
  private Chunk unread;
  private boolean isBroken;

  LocalExchange(SelectorThread selector, String method, String path, String query, byte[] body) {
    super(null, method, path, query, HttpFields.EMPTY);
    this.selector = selector;
    this.body = body;
  }

  /**
   * Waits for the response to begin.
   *
   * @throws IOException when the handler has abandoned the request
   */
  public int awaitStatus() throws IOException {
    awaitChunk();
    return status;
  }

  /** The length of the response that has begun; -1 when it is not announced. */
  public synchronized long responseBytes() {
    boolean isWhole = unread != null && unread.isLast;
    return isWhole ? unread.bytes.remaining() : response.getLongField(HttpHeader.CONTENT_LENGTH);
  }

  /** The body of the response; a read fails if the response breaks off. */
  public InputStream responseBody() {
    return new InputStream() {
      @Override
      public int read() throws IOException {
        var one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
      }

      @Override
      public int read(byte[] into, int offset, int length) throws IOException {
        return take(awaitChunk(), into, offset, length);
      }
    };
  }

  private synchronized int take(Chunk chunk, byte[] into, int offset, int length) {
    int count = Math.min(length, chunk.bytes.remaining());
    chunk.bytes.get(into, offset, count);
    if (chunk.isLast) {
      return count == 0 && length > 0 ? -1 : count;
    }
    if (!chunk.bytes.hasRemaining()) {
      unread = null;
      execute(chunk.onWritten);
    }
    return count;
  }

  private Chunk awaitChunk() throws IOException {
    try {
      var chunk = unread();
      while (chunk == null) {
        news.acquire();
        chunk = unread();
      }
      return chunk;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }

  private synchronized Chunk unread() throws IOException {
    if (isBroken) {
      throw new IOException("the request has ended without a whole response");
    }
    return unread;
  }

  /** Ends the caller's part. The handler learns of it if some of its response is unread. */
  @Override
  public void close() {
    Chunk lost;
    synchronized (this) {
      lost = unread;
      unread = null;
      abandon();
    }
    if (lost != null && (lost.bytes.hasRemaining() || !lost.isLast)) {
      execute(lost.onFailed);
    }
    disconnect.report();
  }

  @Override
  public void write(ByteBuffer chunk, boolean last, Runnable onWritten, Runnable onFailed) {
    synchronized (this) {
      if (isBroken) {
        execute(onFailed);
        return;
      }
      unread = new Chunk(chunk == null ? ByteBuffer.allocate(0) : chunk, last, onWritten, onFailed);
    }
    news.release();
  }

  @Override
  public void writeLent(ByteBuffer chunk, boolean last, Runnable onWritten, Runnable onFailed) {
    var copy = chunk == null ? null : ByteBuffer.allocate(chunk.remaining()).put(chunk).flip();
    write(copy, last, onWritten, onFailed);
  }

  @Override
  public synchronized void abandon() {
    isBroken = true;
    news.release();
  }

  @Override
  public void responseStatus(int code) {
    status = code;
  }

  @Override
  HttpFields.Mutable responseFields() {
    return response;
  }

  @Override
  public ClientWatch watch(Runnable onGone) {
    return disconnect.watch(onGone);
  }

  @Override
  public void watchResponse(long stallMsMax, Runnable onOver) {
    throw new UnsupportedOperationException("a local caller does not stall");
  }

  @Override
  public long announcedBytes() {
    return body.length;
  }

  @Override
  public boolean waitsForGoAhead() {
    return false;
  }

  @Override
  public InputStream body() {
    return new ByteArrayInputStream(body);
  }

  @Override
  public void readBody(int bytes, Consumer<byte[]> whole, Runnable onBroken) {
    selector.soonest(() -> whole.accept(body));
  }

  @Override
  public SelectorThread selector() {
    return selector;
  }

  @Override
  public InetAddress peer() {
    return InetAddress.getLoopbackAddress();
  }
}
