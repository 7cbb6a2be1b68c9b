package dev.queencell.http.server;

import dev.queencell.http.Headers;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.SelectorThread;
import dev.queencell.platform.HttpProblem;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.MimeTypes;
import org.eclipse.jetty.http.PreEncodedHttpField;

/**
 * An {@link AsyncExchange} that came over HTTP on a connection of its own: a {@link DirectExchange}
 * when it is begun on the selector's thread, a {@link JettyExchange} when it is served on a thread.
 * Writing never blocks: what a slow client does not take yet is sent later.
 */
public abstract class ConnectionExchange implements AsyncExchange {
  private static final HttpField JSON =
      new PreEncodedHttpField(HttpHeader.CONTENT_TYPE, MimeTypes.Type.APPLICATION_JSON.asString());

  /** The longest silence of a client while a larger body is read. */
  static final long SILENCE_MS_MAX = 10_000;

  /** A larger body holds a share of a memory budget, for which other requests may wait. */
  static final int SMALL_BODY_BYTES_MAX = 16 * 1024;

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

  /** The announced length of the body: 0 for no body, -1 for a chunked one. */
  public abstract long announcedBytes();

  /** True for {@code Expect: 100-continue}: the client sends the body only when asked to. */
  public abstract boolean waitsForGoAhead();

  /** The body, unpacked, for a thread that may wait for the client. */
  public abstract InputStream body();

  /** The status of an answer that is written piece by piece. */
  public abstract void responseStatus(int status);

  /**
   * Writes a piece of an answer, the last one instead of {@link #send}.
   *
   * @param piece must be left alone until it has been written; null for no bytes
   * @param last ends the answer
   * @param onWritten is called when the client's side has taken a piece that is not the last one,
   *     perhaps before this returns
   * @param onFailed is called instead when the connection has broken, which ends the exchange
   */
  public abstract void write(ByteBuffer piece, boolean last, Runnable onWritten, Runnable onFailed);

  /**
   * Like {@link #write}, for a piece that is valid only until this method returns. What the client
   * does not take at once is copied, and counts as {@link SelectorThread#unwrittenBytes} until the
   * client has taken it. Only on the selector's thread.
   */
  public abstract void writeLent(
      ByteBuffer piece, boolean last, Runnable onWritten, Runnable onFailed);

  abstract HttpFields.Mutable responseFields();

  /** The thread that serves its connection. */
  public final SelectorThread selector() {
    return connection.selector;
  }

  @Override
  public final void execute(Runnable task) {
    connection.selector.later(task);
  }

  /** Keeps one value for the later requests of this connection. */
  public final void remember(Object value) {
    connection.remembered = value;
  }

  /** What an earlier request of this connection has remembered; null for nothing. */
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
  public final InetAddress peer() {
    return connection.peer;
  }

  /** True when {@link ConnectionShares} wants the connection gone: a refusal must not wait. */
  public final boolean isSurplus() {
    return connection.isSurplus;
  }

  /** True when the connection has TLS. */
  public final boolean isSecure() {
    return connection.isSecure();
  }

  /**
   * Lets a read or write that waits for the client fail after a silence: others wait for what the
   * request holds. Lasts until {@link #restoreIdleTimeout} or the end of the answer.
   */
  public final void shortenIdleTimeout(long silenceMsMax) {
    connection.shortenIdleTimeout(silenceMsMax);
  }

  /** Undoes {@link #shortenIdleTimeout}. */
  public final void restoreIdleTimeout() {
    connection.restoreIdleTimeout();
  }

  /** True when reading the body has failed because the client was silent. */
  public final boolean hasBodyTimedOut() {
    return bodyTimedOut;
  }

  /** Adds another answer's fields to this answer, see {@link Headers#forward}. */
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
}
