package dev.queencell.http.server;

import dev.queencell.http.Headers;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.ClientWatch;
import dev.queencell.http.selector.SelectorThread;
import dev.queencell.http.selector.WatchedEndPoint;
import dev.queencell.platform.HttpProblem;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.MimeTypes;
import org.eclipse.jetty.http.PreEncodedHttpField;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An {@link AsyncExchange} that came over HTTP on a connection of its own. Writing never blocks:
 * what a slow client does not take yet is sent later.
 */
public final class HttpExchange implements AsyncExchange {
  private static final Logger LOG = LoggerFactory.getLogger(HttpExchange.class);

  private static final HttpField JSON =
      new PreEncodedHttpField(HttpHeader.CONTENT_TYPE, MimeTypes.Type.APPLICATION_JSON.asString());

  /** The longest silence of a client while a larger body is read. */
  static final long SILENCE_MS_MAX = 10_000;

  final Request request;
  private final Response response;
  private final Callback callback;
  private String subject;

  /** The idle timeout before {@link #shortenIdleTimeout}; 0 until then. */
  private volatile long idleTimeoutMs;

  volatile boolean bodyTimedOut;

  HttpExchange(Request request, Response response, Callback callback) {
    this.request = request;
    this.response = response;
    this.callback = callback;
    // A silence while the server itself waits is not held against the client.
    request.addIdleTimeoutListener(_ -> false);
  }

  @Override
  public void execute(Runnable task) {
    selector().later(task);
  }

  /** The thread that serves its connection. */
  public SelectorThread selector() {
    return WatchedEndPoint.of(request).selector();
  }

  @Override
  public void authenticatedAs(String subject) {
    this.subject = subject;
  }

  @Override
  public String subject() {
    return subject;
  }

  @Override
  public String method() {
    return request.getMethod();
  }

  @Override
  public String path() {
    return request.getHttpURI().getPath();
  }

  @Override
  public String query() {
    return request.getHttpURI().getQuery();
  }

  @Override
  public long bodyBytes() {
    if (waitsForGoAhead()) {
      return -1;
    }
    long announced = request.getLength();
    return announced >= 0 || request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING)
        ? announced
        : 0;
  }

  /** True for {@code Expect: 100-continue}: the client sends the body only when asked to. */
  public boolean waitsForGoAhead() {
    return request.getHeaders().contains(HttpHeader.EXPECT);
  }

  @Override
  public String header(String name) {
    return request.getHeaders().get(name);
  }

  @Override
  public List<String> headerValues(String name) {
    return request.getHeaders().getValuesList(name);
  }

  @Override
  public boolean repeats(String name) {
    int count = 0;
    for (var field : request.getHeaders()) {
      count += field.is(name) ? 1 : 0;
    }
    return count > 1;
  }

  @Override
  public void readBody(int bytes, Consumer<byte[]> whole, Runnable onBroken) {
    if (bytes == 0) {
      whole.accept(new byte[0]);
    } else {
      new GatheredBody(this, request, bytes, whole, onBroken).run();
    }
  }

  /** The body, unpacked, for a thread that may wait for the client. */
  public InputStream body() {
    shortenIdleTimeout(SILENCE_MS_MAX);
    return new Sent(Content.Source.asInputStream(request));
  }

  /** Reports a malformed chunk as a body that breaks off. */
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

  /**
   * Lets a read or write that waits for the client fail after a silence: others wait for what the
   * request holds. Lasts until {@link #restoreIdleTimeout} or the end of the answer.
   */
  public void shortenIdleTimeout(long silenceMsMax) {
    var endPoint = WatchedEndPoint.of(request);
    if (idleTimeoutMs == 0) {
      idleTimeoutMs = endPoint.getIdleTimeout();
    }
    endPoint.notIdle();
    endPoint.setIdleTimeout(Math.min(idleTimeoutMs, silenceMsMax));
  }

  /** True when reading the body has failed because the client was silent. */
  public boolean hasBodyTimedOut() {
    return bodyTimedOut;
  }

  Connection connection() {
    return request.getConnectionMetaData().getConnection();
  }

  /** Undoes {@link #shortenIdleTimeout}. */
  public void restoreIdleTimeout() {
    if (idleTimeoutMs > 0) {
      WatchedEndPoint.of(request).setIdleTimeout(idleTimeoutMs);
    }
  }

  @Override
  public InetAddress peer() {
    return peer(request);
  }

  static InetAddress peer(Request request) {
    var remote = request.getConnectionMetaData().getRemoteSocketAddress();
    return remote instanceof InetSocketAddress socket ? socket.getAddress() : null;
  }

  /** True when the connection has TLS. */
  public boolean isSecure() {
    return request.getConnectionMetaData().isSecure();
  }

  /** All header fields of the request. */
  public Headers headers() {
    return new Headers(request.getHeaders());
  }

  /** The announced length of the body: 0 for no body, -1 for a chunked one. */
  public long announcedBytes() {
    var fields = request.getHeaders();
    return fields.contains(HttpHeader.TRANSFER_ENCODING)
        ? -1
        : Math.max(0, fields.getLongField(HttpHeader.CONTENT_LENGTH));
  }

  /** Adds another answer's fields to this answer, see {@link Headers#forward}. */
  public void answerHeaders(Headers from, Predicate<String> isForwarded) {
    from.forward(isForwarded, response.getHeaders());
  }

  /** The status of an answer that is written piece by piece. */
  public void answerStatus(int status) {
    response.setStatus(status);
  }

  /**
   * Writes a piece of an answer, the last one instead of {@link #send}.
   *
   * @param piece must be left alone until it has been written
   * @param last ends the answer
   * @param onWritten is called when the client's side has taken it, perhaps before this returns
   * @param onFailed is called instead when the connection has broken, which ends the exchange
   */
  public void write(ByteBuffer piece, boolean last, Runnable onWritten, Runnable onFailed) {
    response.write(last, piece, new Written(null, 0, last ? null : onWritten, onFailed));
  }

  /**
   * Like {@link #write}, for a piece that is valid only until this method returns. What the client
   * does not take at once is copied, and the piece counts as {@link SelectorThread#unwrittenBytes}
   * until the client has taken it. Only on the selector's thread.
   */
  public void writeLent(ByteBuffer piece, boolean last, Runnable onWritten, Runnable onFailed) {
    var endPoint = WatchedEndPoint.of(request);
    var written =
        new Written(endPoint.selector(), piece.remaining(), last ? null : onWritten, onFailed);
    endPoint.selector().addUnwritten(piece.remaining());
    if (isSecure() || response instanceof UnreadBody.Draining) {
      // Both may write later.
      response.write(last, ByteBuffer.allocate(piece.remaining()).put(piece).flip(), written);
      return;
    }
    endPoint.lend(true);
    try {
      response.write(last, piece, written);
    } catch (RuntimeException e) {
      written.over();
      throw e;
    } finally {
      endPoint.lend(false);
      if (piece.hasRemaining()) {
        // The write has failed. A later one would send what the lender puts there for others.
        endPoint.close();
      }
    }
  }

  @Override
  public HttpExchange answerHeader(String name, String value) {
    response.getHeaders().put(name, value);
    return this;
  }

  @Override
  public void send(int status, byte[] json, int length, Runnable onFailed) {
    response.setStatus(status);
    var headers = response.getHeaders();
    if (!headers.contains(HttpHeader.CONTENT_TYPE)) {
      headers.add(JSON);
    }
    headers.put(HttpHeader.CONTENT_LENGTH, length);
    write(ByteBuffer.wrap(json, 0, length), true, null, onFailed);
  }

  @Override
  public void watchAnswer(long stallMsMax, Runnable onOver) {
    StalledAnswer.watch(request, stallMsMax, onOver);
  }

  @Override
  public void send(HttpProblem problem) {
    problem.headers(this::answerHeader);
    response.getHeaders().put(JSON);
    refuse(problem.status(), problem.body());
  }

  @Override
  public void refuse(int status, byte[] body) {
    Runnable answer = () -> send(status, body, body.length, () -> {});
    if (response instanceof UnreadBody.Draining) {
      answer.run();
    } else {
      UnreadBody.skip(request, response.getHeaders(), answer);
    }
  }

  @Override
  public void sendNothing() {
    response.setStatus(HttpStatus.NO_CONTENT_204);
    write(null, true, null, () -> {});
  }

  @Override
  public void abandon() {
    // Closed first: to a client that still reads, the server would answer the failure with 500.
    request.getConnectionMetaData().getConnection().getEndPoint().close();
    callback.failed(new EofException("the client has gone"));
  }

  @Override
  public ClientWatch watch(Runnable onGone) {
    return ClientWatch.open(request, onGone);
  }

  @Override
  public ClientWatch checkDisconnect(Runnable onGone) {
    var endPoint = WatchedEndPoint.of(request);
    endPoint.checkDisconnect(onGone);
    return () -> endPoint.checkDisconnect(null);
  }

  /** Ends the request after a failed write, or after the last one, which has no {@code onPiece}. */
  private final class Written implements Callback {
    private int lentBytes;
    private final SelectorThread selector;
    private final Runnable onPiece;
    private final Runnable onFailed;

    /** The selector is null unless the piece was lent. */
    Written(SelectorThread selector, int lentBytes, Runnable onPiece, Runnable onFailed) {
      this.selector = selector;
      this.lentBytes = lentBytes;
      this.onPiece = onPiece;
      this.onFailed = onFailed;
    }

    private void over() {
      if (selector != null) {
        selector.addUnwritten(-lentBytes);
        lentBytes = 0;
      }
      if (onPiece == null) {
        restoreIdleTimeout();
      }
    }

    @Override
    public InvocationType getInvocationType() {
      return InvocationType.NON_BLOCKING;
    }

    @Override
    public void succeeded() {
      over();
      if (onPiece == null) {
        callback.succeeded();
      } else {
        onPiece.run();
      }
    }

    @Override
    public void failed(Throwable cause) {
      LOG.debug("client left before its answer: {}", cause.toString());
      try {
        over();
        onFailed.run();
      } finally {
        callback.failed(cause);
      }
    }
  }
}
