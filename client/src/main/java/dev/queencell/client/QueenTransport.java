package dev.queencell.client;

import dev.queencell.client.internal.http.Failures;
import dev.queencell.client.internal.http.HttpTransport;
import dev.queencell.client.internal.http.JdkTls;
import dev.queencell.client.internal.http.PoolLimits;
import dev.queencell.client.internal.http.Requests;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLSocket;

/**
 * A pool of connections to one broker or proxy, shared by any number of tenants. Make one per
 * server and process, take a light {@link QueenClient} per tenant from it, close it at the end.
 *
 * <p>Calls block: run them on virtual threads. Thread-safe.
 *
 * <p>Obeys the JVM's proxy settings: it tunnels through an HTTP proxy ({@code https.proxyHost})
 * with {@code CONNECT}, or else uses a SOCKS proxy ({@code socksProxyHost}), for which it resolves
 * host names locally. Idle connections that the server has closed are discarded. If it closes one
 * just as a request is sent, the request fails with an unknown outcome. A field or option that the
 * server ignores is logged once per transport.
 */
public final class QueenTransport implements AutoCloseable {
  /**
   * The connection pool's size and timeouts.
   *
   * @param connectionsMax how many connections may be open at once; a request that finds none free
   *     waits up to its own timeout
   * @param connectTimeoutMs for making a connection
   * @param responseTimeoutMs time without data from the server after which a request fails; a long
   *     poll adds its own wait
   * @param idleConnectionsMax how many connections are kept while no request uses them
   */
  public record Options(
      int connectionsMax, long connectTimeoutMs, long responseTimeoutMs, int idleConnectionsMax) {
    public static final Options DEFAULTS = new Options(256, 5_000, 30_000);

    public Options {
      Arguments.requireAtLeast("connectionsMax", connectionsMax, 1);
      Arguments.requireAtLeast("connectTimeoutMs", connectTimeoutMs, 1);
      Arguments.requireAtLeast("responseTimeoutMs", responseTimeoutMs, 1);
      Arguments.requireAtLeast("idleConnectionsMax", idleConnectionsMax, 0);
    }

    /** Keeps every connection. */
    public Options(int connectionsMax, long connectTimeoutMs, long responseTimeoutMs) {
      this(connectionsMax, connectTimeoutMs, responseTimeoutMs, Integer.MAX_VALUE);
    }

    public Options withConnectionsMax(int connections) {
      return new Options(connections, connectTimeoutMs, responseTimeoutMs, idleConnectionsMax);
    }

    public Options withResponseTimeoutMs(long timeoutMs) {
      return new Options(connectionsMax, connectTimeoutMs, timeoutMs, idleConnectionsMax);
    }

    public Options withIdleConnectionsMax(int connections) {
      return new Options(connectionsMax, connectTimeoutMs, responseTimeoutMs, connections);
    }

    private PoolLimits limits() {
      return new PoolLimits(
          connectionsMax, connectTimeoutMs, responseTimeoutMs, idleConnectionsMax);
    }
  }

  /** Sets up TLS on the connections of a transport. Called from many threads. */
  @FunctionalInterface
  public interface Tls {
    /**
     * Performs the handshake on a connected socket, and verifies the server's certificate and name.
     */
    SSLSocket handshake(Socket tcp, String host, int port) throws IOException;
  }

  private static final Failures FAILURES =
      new Failures(QueenStatusException::new, QueenTransportException::new);

  private final HttpTransport http;
  private final Options options;

  /**
   * Opens nothing yet; connections are made when first needed.
   *
   * @param baseUrl scheme, host and port, such as {@code http://127.0.0.1:6632}; a path goes before
   *     the path of every request
   */
  public QueenTransport(URI baseUrl, Options options) {
    this(baseUrl, options, List.of());
  }

  /**
   * The same for an {@code https} server whose certificate the JDK does not trust.
   *
   * @param trusted certificates of authorities, or the server's own, which is then accepted under
   *     any host name; empty for the JDK's authorities
   */
  public QueenTransport(URI baseUrl, Options options, List<Certificate> trusted) {
    this.options = Objects.requireNonNull(options, "options");
    http =
        new HttpTransport(checked(baseUrl), options.limits(), () -> new JdkTls(trusted), FAILURES);
  }

  /**
   * The same with the caller's own TLS, such as another provider. An {@code http} URL ignores it.
   */
  public QueenTransport(URI baseUrl, Options options, Tls tls) {
    this.options = Objects.requireNonNull(options, "options");
    Objects.requireNonNull(tls, "tls");
    http = new HttpTransport(checked(baseUrl), options.limits(), () -> tls::handshake, FAILURES);
  }

  public QueenTransport(URI baseUrl) {
    this(baseUrl, Options.DEFAULTS);
  }

  /**
   * The base URL in a pasted text: without whitespace, quotes, and a closing {@code /api/v1} or
   * {@code /console}.
   */
  public static URI baseUrl(String pasted) {
    var url = Caller.unquoted(Objects.requireNonNull(pasted, "the URL is not set"));
    return checked(URI.create(url.replaceFirst("(?<!/)/(api/v1|console)/*(#.*)?$", "")));
  }

  private static URI checked(URI baseUrl) {
    if (baseUrl.getHost() == null || !String.valueOf(baseUrl.getScheme()).matches("https?")) {
      throw new IllegalArgumentException(
          "'%s' is not a base URL; it takes http://HOST:PORT".formatted(baseUrl));
    }
    return baseUrl;
  }

  /** A client that sends requests as one caller. Only its sends, producers and workers retry. */
  public QueenClient client(Caller caller) {
    return new QueenClient(new Requests(http, caller));
  }

  /**
   * A client whose connections no other client uses. They are closed with the transport, and count
   * neither against its limits nor in {@link #connectionWaits}.
   *
   * @param idleConnectionsMax 0 opens a new connection for each request
   */
  public QueenClient isolatedClient(Caller caller, int connectionsMax, int idleConnectionsMax) {
    var isolated =
        options.withConnectionsMax(connectionsMax).withIdleConnectionsMax(idleConnectionsMax);
    return new QueenClient(new Requests(http.isolated(isolated.limits()), caller));
  }

  /**
   * Requests so far that had to wait for a connection, since all were in use. They were sent late,
   * or not at all.
   */
  public long connectionWaits() {
    return http.connectionWaits();
  }

  /** Ends all connections; requests in flight fail. */
  @Override
  public void close() {
    http.close();
  }
}
