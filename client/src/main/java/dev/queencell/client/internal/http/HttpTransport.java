package dev.queencell.client.internal.http;

import dev.queencell.client.QueenStatusException;
import dev.queencell.client.QueenTransportException;
import dev.queencell.client.QueenTransportException.Failure;
import dev.queencell.client.internal.http.Failures.Refusal;
import dev.queencell.client.internal.http.ResponseHead.Response;
import dev.queencell.client.internal.json.Codes;
import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonBytes;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Locale;
import java.util.function.Supplier;
import org.apache.hc.core5.http.ConnectionRequestTimeoutException;
import tools.jackson.core.JacksonException;

/**
 * Sends HTTP requests and reads their responses over a pool of keep-alive connections. Only this
 * class, its {@link ConnectionPool}, {@link Connection} and {@link ResponseHead} use the HTTP
 * library, which decodes responses.
 *
 * <p>The JDK's client takes several times the CPU for a request, and can't half-close a long poll
 * (see {@link Hangup}).
 *
 * <p>There are no cookies, redirects, compression or retries. Thread-safe; blocks the calling
 * thread, which should be a virtual one.
 */
public final class HttpTransport implements AutoCloseable {
  private static final int ERROR_TEXT_MAX = 300;

  /** A body up to this size is copied behind the head, so that both are sent in one write. */
  private static final int JOINED_BODY_MAX_BYTES = 64 * 1024;

  private static final int HEAD_BYTES = 160;
  private static final byte[] VERSION = JsonBytes.ascii(" HTTP/1.1\r\nUser-Agent: queen-cell\r\n");
  private static final byte[] JSON = JsonBytes.ascii("Content-Type: application/json\r\n");
  private static final byte[] LENGTH = JsonBytes.ascii("Content-Length: ");
  private static final byte[] LINE_END = JsonBytes.ascii("\r\n");

  final Failures failures;

  /** Host and port, for the {@code Host} header. */
  final String authority;

  private final URI baseUrl;

  /** The path of the base URL, without a closing slash. */
  private final String prefix;

  private final ConnectionPool pool;
  final Warnings warnings = new Warnings();

  /** Only an {@code https} URL gets its {@code tls}, which takes time to set up. */
  public HttpTransport(URI baseUrl, PoolLimits limits, Supplier<Tls> tls, Failures failures) {
    this(baseUrl, limits, isHttps(baseUrl) ? tls.get() : null, failures, null);
  }

  private HttpTransport(
      URI baseUrl, PoolLimits limits, Tls tls, Failures failures, ConnectionPool parent) {
    int port = baseUrl.getPort() >= 0 ? baseUrl.getPort() : isHttps(baseUrl) ? 443 : 80;
    this.baseUrl = baseUrl;
    this.failures = failures;
    authority = baseUrl.getHost() + ":" + port;
    prefix = Requests.escape(baseUrl.getRawPath()).replaceFirst("/+$", "");
    pool = new ConnectionPool(baseUrl.getHost(), port, tls, limits, parent);
  }

  /** A transport to the same server with a separate pool, which closes with this one. */
  public HttpTransport isolated(PoolLimits limits) {
    return new HttpTransport(baseUrl, limits, pool.tls, failures, pool);
  }

  private static boolean isHttps(URI url) {
    return "https".equals(url.getScheme());
  }

  long responseTimeoutMs() {
    return pool.limits.responseTimeoutMs();
  }

  /**
   * Sends a request and reads the whole response.
   *
   * @param path begins with a slash, and is percent-encoded
   * @param body null sends none
   * @param hangup may end the request early; null for none
   * @param whenSent runs once the body has been written, and is not read again
   * @throws QueenStatusException when the response has an error status
   * @throws QueenTransportException when no complete response arrived
   */
  Response send(
      String method,
      String path,
      JsonBytes headers,
      JsonBytes body,
      long timeoutMs,
      Reuse reuse,
      Hangup hangup,
      Runnable whenSent) {
    int bodyLength = body == null ? 0 : body.length();
    int joined = bodyLength <= JOINED_BODY_MAX_BYTES ? bodyLength : 0;
    var request = new JsonBytes(HEAD_BYTES + path.length() + headers.length() + joined);
    request.asciiText(method).raw(' ').asciiText(prefix).asciiText(path).raw(VERSION).raw(headers);
    if (body != null || !method.equals("GET")) {
      request.raw(LENGTH).asciiText(Integer.toString(bodyLength)).raw(LINE_END);
    }
    if (body == null) {
      request.raw(LINE_END);
    } else {
      request.raw(JSON).raw(LINE_END).raw(body.buffer(), 0, joined);
    }
    Response response;
    Connection connection = null;
    try {
      connection = pool.lease(timeoutMs, reuse);
      try {
        var sent = hangup == null ? whenSent : attach(hangup, connection, whenSent);
        response = connection.exchange(request, body, bodyLength - joined, timeoutMs, sent);
      } finally {
        if (hangup != null) {
          hangup.released();
        }
        pool.release(connection);
      }
    } catch (IOException e) {
      throw failures.unanswered().of(method + " " + path, failureOf(e), e, connection != null);
    }
    if (response.status() >= 300) {
      throw refusal(method + " " + path, response);
    }
    if (response.ignored() != null) {
      warnings.fields(method, path, response.ignored());
    }
    return response;
  }

  /** Gives a hangup its request's connection; returns what to run once the request is written. */
  private Runnable attach(Hangup hangup, Connection connection, Runnable whenSent)
      throws InterruptedIOException {
    hangup.sending();
    return () -> {
      hangup.sent(() -> pool.halfClose(connection));
      whenSent.run();
    };
  }

  private static Failure failureOf(IOException e) {
    if (Thread.currentThread().isInterrupted()) {
      return Failure.INTERRUPTED;
    }
    return switch (e) {
      case ConnectionRequestTimeoutException full -> Failure.POOL_EXHAUSTED;
      case Connection.ConnectTimeoutException late -> Failure.CONNECT_TIMEOUT;
      case SocketTimeoutException silent -> Failure.TIMEOUT;
      case InterruptedIOException cut -> Failure.INTERRUPTED;
      case ConnectException refused -> Failure.REFUSED;
      default -> Failure.RESET;
    };
  }

  /** Turns an error response into its exception, with the body's {@code error} and code. */
  private QueenStatusException refusal(String request, Response response) {
    var code = "";
    var reason = "";
    var error = "";
    var differingOptions = new ArrayList<String>();
    boolean isJson = false;
    try {
      var node = Json.tree(response.body());
      isJson = node.isObject();
      code = node.path("code").asString("").toLowerCase(Locale.ROOT);
      reason = node.path("reason").asString("");
      node.path("differingOptions").forEach(name -> differingOptions.add(name.asString("")));
      // State and timers repeat the code under "error".
      error = node.path(node.has("detail") ? "detail" : "error").asString("");
    } catch (JacksonException e) {
      error = new String(response.body(), StandardCharsets.UTF_8);
    }
    // The cell refuses in JSON, so this is a gateway's objection to the HTTP request.
    if (response.status() == 400 && !isJson) {
      code = Codes.INVALID_REQUEST;
    }
    var text =
        "%s answered %d%s: %s"
            .formatted(
                request,
                response.status(),
                code.isEmpty() ? "" : " (" + code + ")",
                error.length() > ERROR_TEXT_MAX ? error.substring(0, ERROR_TEXT_MAX) + "…" : error);
    var refusal =
        new Refusal(
            response.status(), code, reason, response.retryAfterSeconds(), differingOptions);
    return failures.refused().apply(text, refusal);
  }

  /** Requests so far that waited for a connection. */
  public long connectionWaits() {
    return pool.waits();
  }

  @Override
  public void close() {
    pool.close();
  }
}
