package dev.queencell.http.server;

import dev.queencell.http.Headers;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.SelectorThread;
import dev.queencell.platform.HttpProblem;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.MimeTypes;
import org.eclipse.jetty.http.PreEncodedHttpField;

/**
 * The base class for a request and its response on an HTTP or HTTPS connection, as opposed to the
 * proxy's multiplexed one. {@link DirectExchange} is used for a request on the selector's thread,
 * {@link JettyExchange} for one on its own thread. Writing never blocks: bytes that a slow client
 * has yet to read are sent later.
 */
public abstract class ConnectionExchange implements AsyncExchange {
  private static final HttpField JSON =
      new PreEncodedHttpField(HttpHeader.CONTENT_TYPE, MimeTypes.Type.APPLICATION_JSON.asString());

  /** The longest silence of a client while a larger body is read. */
  static final long SILENCE_MS_MAX = 10_000;

  /** A larger body holds a share of a memory budget, for which other requests may wait. */
  static final int SMALL_BODY_BYTES_MAX = 16 * 1024;

  /** Null for a {@link LocalExchange}. */
  final ServerConnection connection;

  final HttpFields fields;
  volatile boolean bodyTimedOut;

  private final String method;
  private final String path;
  private final String query;
  private final Headers headers;
  private String subject;

  ConnectionExchange(
      ServerConnection connection, String method, String path, String query, HttpFields fields) {
    this.connection = connection;
    this.method = method;
    this.path = path;
    this.query = query;
    this.fields = fields;
    this.headers = new Headers(fields);
  }

  /** The declared length of the body: 0 for no body, -1 for a chunked one. */
  public abstract long announcedBytes();

  /** True for {@code Expect: 100-continue}: the client sends the body only when asked to. */
  public abstract boolean waitsForGoAhead();

  /** The decompressed body, as a stream whose reads may block. */
  public abstract InputStream body();

  /** Sets the status of a response that is written chunk by chunk. */
  public abstract void responseStatus(int status);

  /**
   * Writes a chunk of a response, the last one instead of {@link #send}.
   *
   * @param chunk must not be modified until it has been written; null for no bytes
   * @param last ends the response
   * @param onWritten is called when a chunk that is not the last one has been written, perhaps
   *     before this returns
   * @param onFailed is called instead when the connection has broken, which ends the exchange
   */
  public abstract void write(ByteBuffer chunk, boolean last, Runnable onWritten, Runnable onFailed);

  /**
   * Like {@link #write}, for a chunk that is valid only until this method returns. What the socket
   * does not take at once is copied, and counts as {@link SelectorThread#unwrittenBytes} until it
   * is written. Only on the selector's thread.
   */
  public abstract void writeLent(
      ByteBuffer chunk, boolean last, Runnable onWritten, Runnable onFailed);

  abstract HttpFields.Mutable responseFields();

  /** The thread that serves its connection. */
  public SelectorThread selector() {
    return connection.selector;
  }

  @Override
  public final void execute(Runnable task) {
    selector().later(task);
  }

  /** Caches one value for the later requests of this connection. */
  public final void remember(Object value) {
    connection.remembered = value;
  }

  /** The value that an earlier request of this connection has cached; null for none. */
  public final Object remembered() {
    return connection.remembered;
  }

  @Override
  public final void authenticatedAs(String subject) {
    this.subject = subject;
  }

  @Override
  public final String subject() {
    return subject;
  }

  @Override
  public final String method() {
    return method;
  }

  @Override
  public final String path() {
    return path;
  }

  @Override
  public final String query() {
    return query;
  }

  @Override
  public final long bodyBytes() {
    return waitsForGoAhead() ? -1 : announcedBytes();
  }

  /** All header fields of the request. */
  public final Headers headers() {
    return headers;
  }

  @Override
  public final String header(String name) {
    return headers.get(name);
  }

  @Override
  public final List<String> headerValues(String name) {
    return headers.all(name);
  }

  @Override
  public final boolean repeats(String name) {
    return headers.all(name).size() > 1;
  }

  @Override
  public InetAddress peer() {
    return connection.peer;
  }

  /**
   * True when {@link ConnectionShares} has marked the connection for closing: a refusal must not be
   * delayed.
   */
  public final boolean isSurplus() {
    return connection != null && connection.isSurplus;
  }

  /** True when the connection has TLS. */
  public final boolean isSecure() {
    return connection.isSecure();
  }

  /**
   * Shortens the timeout of reads and writes that wait for the client, since other requests wait
   * for this one's resources. Lasts until {@link #restoreIdleTimeout} or the end of the response.
   */
  public final void shortenIdleTimeout(long silenceMsMax) {
    if (connection != null) {
      connection.shortenIdleTimeout(silenceMsMax);
    }
  }

  /** Undoes {@link #shortenIdleTimeout}. */
  public final void restoreIdleTimeout() {
    if (connection != null) {
      connection.restoreIdleTimeout();
    }
  }

  /** True when reading the body has failed because the client was silent. */
  public final boolean hasBodyTimedOut() {
    return bodyTimedOut;
  }

  /** Adds another response's headers to this response, see {@link Headers#forward}. */
  public final void responseHeaders(Headers from, Predicate<String> isForwarded) {
    from.forward(isForwarded, responseFields());
  }

  @Override
  public final ConnectionExchange responseHeader(String name, String value) {
    responseFields().put(name, value);
    return this;
  }

  @Override
  public final void send(int status, byte[] json, int length, Runnable onFailed) {
    responseStatus(status);
    var response = responseFields();
    if (!response.contains(HttpHeader.CONTENT_TYPE)) {
      response.add(JSON);
    }
    response.put(HttpHeader.CONTENT_LENGTH, length);
    write(ByteBuffer.wrap(json, 0, length), true, null, onFailed);
  }

  @Override
  public final void send(HttpProblem problem) {
    problem.headers(this::responseHeader);
    responseFields().put(JSON);
    refuse(problem.status(), problem.body());
  }

  @Override
  public final void sendNothing() {
    responseStatus(HttpStatus.NO_CONTENT_204);
    write(null, true, null, () -> {});
  }

  /**
   * Reads the connection in the selector's next turn, and reports there whether the client has
   * closed its side. A close shows only once the request's body has been read.
   */
  public final void probeClient(Consumer<Boolean> hasEnded) {
    selector().later(() -> hasEnded.accept(connection.probeClient()));
  }

  /** Waits for the result of {@link #probeClient}, so never call it on a selector's thread. */
  public final boolean hasClientEnded() {
    return connection.awaitProbe();
  }
}
