package dev.queencell.http.link;

import dev.queencell.http.Headers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpHeaderValue;
import org.eclipse.jetty.http.HttpParser;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One outgoing HTTP/1.1 connection of a selector thread's HTTP client ({@link SelectorClient}),
 * which carries one request at a time. Only the selector's thread reads it, also while it is idle:
 * any byte or end of stream then closes the connection.
 */
final class ClientConnection extends AbstractConnection
    implements HttpParser.ResponseHandler, Transport {
  private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);

  /** In {@link #current} once the connection has ended. */
  private static final Object GONE = new Object();

  /** A stopping server keeps its idle connections open for longer than this. */
  private static final long VALIDATE_AFTER_IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private static final int HEAD_BYTES_MAX = 32 * 1024;
  private static final int INTERIM_STATUS_MAX = 199;

  /** After so many reads the selector serves other connections, even if more data waits. */
  private static final int READS_PER_TURN = 8;

  private final SelectorClient selectorClient;
  final AsyncClient.Address address;
  private final HttpParser parser = new HttpParser(this, HEAD_BYTES_MAX);
  private final Callback fillable =
      Callback.from(InvocationType.NON_BLOCKING, this::onFillable, ignored -> ended());

  /** The current call; null while the connection is idle; {@link #GONE} once it has closed. */
  private final AtomicReference<Object> current = new AtomicReference<>();

  private volatile boolean reused;
  volatile long idleSinceNanos;

  /** The request is not written completely; a response at this time rules out reuse. */
  private volatile boolean sending;

  /** No response is read before the whole request is sent. Confined to the selector's thread. */
  private boolean uploading;

  /** The socket became readable during the upload. */
  private boolean isEarly;

  // What the parser has found, for the selector's thread.
  private HttpFields.Mutable headers = HttpFields.build();
  private int status;
  private boolean persistent;
  private boolean complete;
  private boolean bad;

  ClientConnection(
      EndPoint endPoint,
      Executor executor,
      SelectorClient selectorClient,
      AsyncClient.Address address) {
    super(endPoint, executor);
    this.selectorClient = selectorClient;
    this.address = address;
    parser.setHeaderCacheSize(0);
  }

  /** Sends a call on this connection; false when the connection has closed. */
  boolean begin(Call call) {
    if (!current.compareAndSet(null, call)) {
      return false;
    }
    if (call.upload != null) {
      uploading = true;
      Thread.ofVirtual().name("upload").start(() -> upload(call));
      return true;
    }
    // Bytes that the socket does not accept now are written when it becomes writable.
    sending = true;
    getEndPoint()
        .write(
            Callback.from(InvocationType.NON_BLOCKING, () -> sent(call), ignored -> notSent(call)),
            call.request());
    return true;
  }

  private void sent(Call call) {
    sending = false;
    if (call.halfClosed) {
      halfClose(call);
    }
  }

  @Override
  public void halfClose(Call call) {
    if (!sending && current.get() == call) {
      getEndPoint().shutdownOutput();
    }
  }

  /** Sends a call whose body is yet to come, on a thread of its own. */
  private void upload(Call call) {
    try {
      boolean whole = call.upload.send(call, getEndPoint());
      selectorClient.later(() -> uploaded(call, whole));
    } catch (IOException | RuntimeException e) {
      LOG.debug("a body could not be sent: {}", e.toString());
      notSent(call);
    }
  }

  private void uploaded(Call call, boolean whole) {
    uploading = false;
    call.uploaded(whole);
    if (whole && isEarly) {
      fillMore();
    }
    isEarly = false;
  }

  /**
   * Whether the server has closed this idle connection, which the selector may not have noticed
   * yet. Checked before a call that can't be retried. Under load no connection is idle long enough
   * for the check.
   */
  boolean hasEnded() {
    if (!reused || System.nanoTime() - idleSinceNanos < VALIDATE_AFTER_IDLE_NANOS) {
      return false;
    }
    var buffer = selectorClient.buffers.take();
    try {
      return getEndPoint().fill(buffer) != 0;
    } catch (IOException e) {
      LOG.debug("an idle connection broke: {}", e.toString());
      return true;
    } finally {
      selectorClient.buffers.giveBack(buffer);
    }
  }

  private void notSent(Call call) {
    if (current.get() == call) {
      ended();
    }
  }

  @Override
  public boolean isReused() {
    return reused;
  }

  @Override
  public void resume(Call call) {
    fillMore();
  }

  @Override
  public void drop(Call call) {
    close();
  }

  void markIdle() {
    reused = true;
    idleSinceNanos = System.nanoTime();
  }

  /** Asks the selector for the next bytes. */
  void fillMore() {
    fillInterested(fillable);
  }

  @Override
  public void onFillable() {
    selectorClient.selector.now(this::read);
  }

  @Override
  public void close() {
    current.set(GONE);
    super.close();
  }

  private void read() {
    if (uploading) {
      isEarly = true;
      return;
    }
    var buffer = selectorClient.buffers.take();
    try {
      for (int i = 0; i < READS_PER_TURN; i++) {
        int read = getEndPoint().fill(buffer);
        if (read < 0) {
          atEnd();
          return;
        }
        if (read == 0) {
          break;
        }
        if (!take(buffer)) {
          return;
        }
      }
      fillMore();
    } catch (IOException e) {
      ended();
    } catch (RuntimeException e) {
      LOG.error("a response callback failed", e);
      ended();
    } finally {
      selectorClient.buffers.giveBack(buffer);
    }
  }

  /** Parses what was read; false when nothing more is to be read for now. */
  private boolean take(ByteBuffer buffer) {
    if (!(current.get() instanceof Call call)) {
      ended();
      return false;
    }
    do {
      parser.parseNext(buffer);
    } while (!complete && !bad && buffer.hasRemaining());
    if (bad) {
      ended();
      return false;
    }
    if (complete) {
      completed(call, persistent && !buffer.hasRemaining() && !sending && !call.halfClosed);
      return false;
    }
    return call.more();
  }

  private void completed(Call call, boolean reusable) {
    complete = false;
    parser.reset();
    if (current.compareAndSet(call, null)) {
      if (reusable) {
        selectorClient.idle.keep(this);
      } else {
        close();
      }
      call.ended();
    }
  }

  /** The server has closed the connection, which may mark the end of a response's body. */
  private void atEnd() {
    parser.atEOF();
    if (current.get() instanceof Call call) {
      parser.parseNext(BufferUtil.EMPTY_BUFFER);
      if (complete && !bad) {
        completed(call, false);
        return;
      }
    }
    ended();
  }

  private void ended() {
    var was = current.getAndSet(GONE);
    if (was instanceof Call call) {
      selectorClient.later(() -> call.broke(this));
    } else if (was == null) {
      selectorClient.idle.remove(this);
    }
    close();
  }

  @Override
  public void startResponse(HttpVersion version, int code, String reason) {
    status = code;
    headers = HttpFields.build();
    persistent = version == HttpVersion.HTTP_1_1;
    parser.setHeadResponse(current.get() instanceof Call call && call.isHead);
  }

  @Override
  public void parsedHeader(HttpField field) {
    headers.add(field);
    if (field.getHeader() == HttpHeader.CONNECTION
        && field.contains(HttpHeaderValue.CLOSE.asString())) {
      persistent = false;
    }
  }

  @Override
  public boolean headerComplete() {
    if (status > INTERIM_STATUS_MAX && current.get() instanceof Call call) {
      call.begins(
          status, new Headers(headers), parser.isChunking() ? -1 : parser.getContentLength());
    }
    return false;
  }

  @Override
  public boolean content(ByteBuffer bytes) {
    if (current.get() instanceof Call call) {
      call.receiver.body(bytes);
    }
    return false;
  }

  @Override
  public boolean contentComplete() {
    return false;
  }

  @Override
  public boolean messageComplete() {
    if (status > INTERIM_STATUS_MAX) {
      complete = true;
    } else {
      parser.reset();
    }
    return true;
  }

  @Override
  public void earlyEOF() {
    bad = true;
  }

  @Override
  public void badMessage(HttpException failure) {
    bad = true;
  }
}
