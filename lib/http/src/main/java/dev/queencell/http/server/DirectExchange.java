package dev.queencell.http.server;

import dev.queencell.http.selector.ClientWatch;
import dev.queencell.http.selector.Disconnect;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An HTTP request on the server's fast path: its connection ({@link ServerConnection}) reads it and
 * writes its response directly, without Jetty's request, response and channel objects. Any thread
 * may respond; reading and writing happen on the selector's thread.
 */
final class DirectExchange extends ConnectionExchange {
  private static final Logger LOG = LoggerFactory.getLogger(DirectExchange.class);

  /** Receives the bytes of all discarded bodies. Never read. */
  private static final byte[] DISCARDED = new byte[16 * 1024];

  final String sentPath;
  private final Disconnect disconnect = new Disconnect();
  private final ResponseEncoder response;
  private final int bodyBytes;
  private int bodyBytesLeft;

  /** Null unless the body is awaited. */
  private BodyReader reader;

  private boolean isWriting;
  private boolean isOver;
  private Runnable onOver;

  /**
   * A pending read of a request's body: the target array, and the callbacks for success and
   * failure.
   *
   * @param bytes null when the body is discarded
   */
  private record BodyReader(byte[] bytes, Consumer<byte[]> whole, Runnable onBroken) {}

  DirectExchange(ServerConnection connection, RequestHead head) {
    super(connection, head.method, head.path, head.query, head.fields);
    this.sentPath = head.sentPath;
    this.response = new ResponseEncoder(head.closes);
    this.bodyBytes = (int) head.bodyBytes();
    this.bodyBytesLeft = bodyBytes;
  }

  @Override
  public long announcedBytes() {
    return bodyBytes;
  }

  @Override
  public boolean waitsForGoAhead() {
    return false;
  }

  @Override
  public void readBody(int bytes, Consumer<byte[]> whole, Runnable onBroken) {
    selector().soonest(() -> await(new BodyReader(new byte[bodyBytesLeft], whole, onBroken)));
  }

  @Override
  public InputStream body() {
    return new InputStream() {
      private ByteArrayInputStream whole;

      @Override
      public int read() throws IOException {
        return whole().read();
      }

      @Override
      public int read(byte[] into, int offset, int length) throws IOException {
        return whole().read(into, offset, length);
      }

      private InputStream whole() throws IOException {
        if (whole == null) {
          whole = new ByteArrayInputStream(awaitBody());
        }
        return whole;
      }
    };
  }

  private byte[] awaitBody() throws IOException {
    var body = new CompletableFuture<byte[]>();
    readBody(bodyBytes, body::complete, () -> body.complete(null));
    if (body.join() == null) {
      throw new IOException("the body was truncated", bodyTimedOut ? new TimeoutException() : null);
    }
    return body.join();
  }

  private void await(BodyReader waiting) {
    if (isOver) {
      waiting.onBroken.run();
      return;
    }
    reader = waiting;
    readAvailable();
    if (reader != null) {
      if (bodyBytes > SMALL_BODY_BYTES_MAX) {
        shortenIdleTimeout(SILENCE_MS_MAX);
      }
      connection.awaitBytes();
    }
  }

  int bodyBytesLeft() {
    return bodyBytesLeft;
  }

  boolean awaitsBody() {
    return reader != null;
  }

  /** The socket is readable, or the connection has read it. */
  void onInput() {
    if (reader != null) {
      readAvailable();
    }
    if (!isOver && connection.hasClientEnded()) {
      disconnect.report();
    }
  }

  private void readAvailable() {
    var bytes = reader.bytes;
    for (int taken = 1; bodyBytesLeft > 0 && taken > 0; bodyBytesLeft -= taken) {
      taken =
          bytes == null
              ? connection.input.take(DISCARDED, 0, Math.min(bodyBytesLeft, DISCARDED.length))
              : connection.input.take(bytes, bytes.length - bodyBytesLeft, bodyBytesLeft);
    }
    if (bodyBytesLeft == 0 || connection.input.hasEnded()) {
      endBody();
    }
  }

  private void endBody() {
    var ended = reader;
    reader = null;
    restoreIdleTimeout();
    if (bodyBytesLeft > 0) {
      response.closeConnection();
      ended.onBroken.run();
    } else {
      if (bodyBytes > 0) {
        // A body that waited unread may have stopped the connection's reading.
        connection.awaitBytes();
      }
      ended.whole.accept(ended.bytes);
    }
  }

  /** The idle timeout fails a pending read or write, but not a client that waits for the server. */
  void onIdle() {
    if (reader != null) {
      bodyTimedOut = true;
      endBody();
    } else if (isWriting) {
      connection.close();
    }
  }

  /** Whether a chunk of the response waits for the client to read. */
  boolean isWriting() {
    return isWriting;
  }

  void onClosed() {
    if (reader != null) {
      endBody();
    }
    disconnect.report();
  }

  @Override
  public ClientWatch watch(Runnable onGone) {
    return disconnect.watch(onGone);
  }

  @Override
  public void watchResponse(long stallMsMax, Runnable callback) {
    onOver = callback;
    shortenIdleTimeout(stallMsMax);
  }

  @Override
  HttpFields.Mutable responseFields() {
    return response.fields;
  }

  @Override
  public void responseStatus(int status) {
    response.status = status;
  }

  @Override
  public void write(ByteBuffer chunk, boolean last, Runnable onWritten, Runnable onFailed) {
    if (!selector().isCurrent()) {
      selector().later(() -> write(chunk, last, onWritten, onFailed));
    } else if (bodyBytesLeft > 0 && !response.closesConnection() && !isOver) {
      discardBody(() -> write(chunk, last, onWritten, onFailed));
    } else {
      flush(chunk, false, last, onWritten, onFailed);
    }
  }

  /**
   * Half a request would make the connection unusable, see {@link UnreadBody}. A pending read of
   * the body fails after the response.
   */
  private void discardBody(Runnable responding) {
    var overtaken = reader;
    Runnable next =
        () -> {
          responding.run();
          if (overtaken != null) {
            overtaken.onBroken.run();
          }
        };
    await(new BodyReader(null, _ -> next.run(), next));
    if (reader != null) {
      Runnable late =
          () -> {
            if (reader != null) {
              endBody();
            }
          };
      var scheduler = connection.connector.getScheduler();
      scheduler.schedule(() -> execute(late), UnreadBody.WAIT_MS_MAX, TimeUnit.MILLISECONDS);
    }
  }

  @Override
  public void writeLent(ByteBuffer chunk, boolean last, Runnable onWritten, Runnable onFailed) {
    flush(chunk, true, last, onWritten, onFailed);
  }

  private void flush(
      ByteBuffer chunk, boolean isLent, boolean last, Runnable onWritten, Runnable onFailed) {
    if (bodyBytesLeft > 0 || connection.connector.isShutdown()) {
      response.closeConnection();
    }
    ByteBuffer[] buffers;
    boolean isComplete;
    try {
      if (isOver || isWriting) {
        throw new IOException("the response is complete, or a chunk is still being written");
      }
      var date = connection.connector.getServer().getDateField();
      buffers = response.encode(selector().writeBuffer(), date, chunk, last);
      isComplete = connection.getEndPoint().flush(buffers);
    } catch (IOException | RuntimeException e) {
      failed(e, onFailed);
      return;
    }
    if (!isComplete) {
      writeRest(buffers, isLent, last, onWritten, onFailed);
    } else if (last) {
      end();
    } else {
      onWritten.run();
    }
  }

  /** Copies what the socket has not taken of the selector's buffer and of a borrowed chunk. */
  private void writeRest(
      ByteBuffer[] buffers, boolean isLent, boolean last, Runnable onWritten, Runnable onFailed) {
    int lentBytes = isLent ? (int) BufferUtil.remaining(buffers) : 0;
    for (int i = 0; i < (isLent ? buffers.length : 1); i++) {
      buffers[i] = ByteBuffer.allocate(buffers[i].remaining()).put(buffers[i]).flip();
    }
    isWriting = true;
    selector().addUnwritten(lentBytes);
    Consumer<Runnable> then =
        next ->
            selector()
                .soonest(() -> {
                  isWriting = false;
                  connection.readOn();
                  selector().addUnwritten(-lentBytes);
                  next.run();
                });
    var written =
        Callback.from(
            InvocationType.NON_BLOCKING,
            () -> then.accept(last ? this::end : onWritten),
            cause -> then.accept(() -> failed(cause, onFailed)));
    connection.getEndPoint().write(written, buffers);
  }

  private void failed(Throwable cause, Runnable onFailed) {
    LOG.debug("client disconnected before the response: {}", cause.toString());
    try {
      onFailed.run();
    } finally {
      abandon();
    }
  }

  @Override
  public void abandon() {
    selector()
        .soonest(() -> {
          if (!isOver) {
            connection.close();
            end();
          }
        });
  }

  private void end() {
    if (!isOver) {
      isOver = true;
      var unserved = reader;
      reader = null;
      connection.endExchange(response.closesConnection(), bodyBytesLeft == 0);
      if (unserved != null) {
        unserved.onBroken.run();
      }
      if (onOver != null) {
        onOver.run();
      }
    }
  }
}
