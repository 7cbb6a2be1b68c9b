package dev.queencell.http.server;

import dev.queencell.http.selector.ClientWatch;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A request that Jetty has parsed, and its response: the general path, on a thread of its own. The
 * body may be chunked or compressed, or may wait for {@code 100 Continue}.
 */
final class JettyExchange extends ConnectionExchange {
  private static final Logger LOG = LoggerFactory.getLogger(JettyExchange.class);

  final Request request;
  private final JettyBridge bridge;
  private final UnreadBody.Draining response;
  private final Callback callback;

  JettyExchange(Request request, UnreadBody.Draining response, Callback callback) {
    var bridge = JettyBridge.of(request);
    var uri = request.getHttpURI();
    super(
        bridge.connection,
        request.getMethod(),
        uri.getPath(),
        uri.getQuery(),
        request.getHeaders());
    this.bridge = bridge;
    this.request = request;
    this.response = response;
    this.callback = callback;
    // The idle timeout does not apply while the client waits for the server.
    request.addIdleTimeoutListener(_ -> false);
  }

  @Override
  public long announcedBytes() {
    return fields.contains(HttpHeader.TRANSFER_ENCODING)
        ? -1
        : Math.max(0, fields.getLongField(HttpHeader.CONTENT_LENGTH));
  }

  @Override
  public boolean waitsForGoAhead() {
    return fields.contains(HttpHeader.EXPECT);
  }

  @Override
  public void readBody(int bytes, Consumer<byte[]> whole, Runnable onBroken) {
    new GatheredBody(this, bytes, whole, onBroken).run();
  }

  @Override
  public InputStream body() {
    shortenIdleTimeout(SILENCE_MS_MAX);
    return new Sent(Content.Source.asInputStream(request));
  }

  /**
   * The stream of a request's body, which reports malformed chunked encoding as an {@code
   * IOException}, like a truncated body.
   */
  private final class Sent extends FilterInputStream {
    Sent(InputStream body) {
      super(body);
    }

    @Override
    public int read() throws IOException {
      try {
        return super.read();
      } catch (HttpException.RuntimeException e) {
        throw new IOException(e);
      }
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      try {
        return super.read(into, offset, length);
      } catch (IOException e) {
        bodyTimedOut = HttpServer.isTimeout(e.getCause());
        throw e;
      } catch (HttpException.RuntimeException e) {
        throw new IOException(e);
      }
    }
  }

  @Override
  HttpFields.Mutable responseFields() {
    return response.getHeaders();
  }

  @Override
  public void responseStatus(int status) {
    response.setStatus(status);
  }

  @Override
  public void write(ByteBuffer chunk, boolean last, Runnable onWritten, Runnable onFailed) {
    write(chunk, 0, last ? callback::succeeded : onWritten, last, onFailed);
  }

  /** Jetty may write later, so the chunk is copied. */
  @Override
  public void writeLent(ByteBuffer chunk, boolean last, Runnable onWritten, Runnable onFailed) {
    var copy = ByteBuffer.allocate(chunk.remaining()).put(chunk).flip();
    write(copy, copy.remaining(), last ? callback::succeeded : onWritten, last, onFailed);
  }

  private void write(
      ByteBuffer chunk, int lentBytes, Runnable next, boolean last, Runnable onFailed) {
    selector().addUnwritten(lentBytes);
    Runnable written =
        () -> {
          selector().addUnwritten(-lentBytes);
          next.run();
        };
    Consumer<Throwable> failed =
        cause -> {
          LOG.debug("client disconnected before the response: {}", cause.toString());
          selector().addUnwritten(-lentBytes);
          try {
            onFailed.run();
          } finally {
            callback.failed(cause);
          }
        };
    response.write(last, chunk, Callback.from(InvocationType.NON_BLOCKING, written, failed));
  }

  @Override
  public void watchResponse(long stallMsMax, Runnable onOver) {
    shortenIdleTimeout(stallMsMax);
    Request.addCompletionListener(request, _ -> onOver.run());
  }

  @Override
  public void abandon() {
    // Closed first: otherwise a client that still reads would get a 500.
    bridge.close();
    callback.failed(new EofException("the client has disconnected"));
  }

  @Override
  public ClientWatch watch(Runnable onGone) {
    return bridge.watch(onGone);
  }
}
