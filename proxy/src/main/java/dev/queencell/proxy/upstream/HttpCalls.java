package dev.queencell.proxy.upstream;

import java.io.IOException;
import java.util.List;
import org.apache.hc.client5.http.UnsupportedSchemeException;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.impl.DefaultRequestRetryStrategy;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.io.entity.EntityUtils;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.util.TimeValue;
import org.apache.hc.core5.util.Timeout;

/**
 * A blocking HTTP client for requests to the tenant-state service, and for the proxy's own requests
 * to brokers; tenants' requests reach brokers by another client. A read is retried once if its
 * pooled connection turns out to be dead. The number of concurrent calls is bounded.
 *
 * <p>Thread-safe; call it on virtual threads.
 */
public final class HttpCalls implements AutoCloseable {
  /** A fully read HTTP response, of any status. */
  public record Response(int status, List<Header> headers, byte[] body) {}

  private static final int CONNECTIONS_PER_SERVER_MAX = 32;
  private static final int CONNECTIONS_MAX = 256;
  private static final Timeout CONNECT_TIMEOUT = Timeout.ofSeconds(2);
  private static final Timeout LEASE_TIMEOUT = Timeout.ofSeconds(2);

  private final CloseableHttpClient http =
      HttpClients.custom()
          .setConnectionManager(
              PoolingHttpClientConnectionManagerBuilder.create()
                  // The default strategy would read the JDK's trust store at each start.
                  .setTlsSocketStrategy((_, host, _, _, _) -> {
                    throw new UnsupportedSchemeException(
                        "the proxy calls " + host + " by plain HTTP only");
                  })
                  .setMaxConnTotal(CONNECTIONS_MAX)
                  .setMaxConnPerRoute(CONNECTIONS_PER_SERVER_MAX)
                  .setDefaultConnectionConfig(
                      ConnectionConfig.custom()
                          .setConnectTimeout(CONNECT_TIMEOUT)
                          .setValidateAfterInactivity(TimeValue.ofSeconds(1))
                          .build())
                  .build())
          .setRequestRetryStrategy(new OnceMore())
          .disableCookieManagement()
          .disableRedirectHandling()
          .disableAuthCaching()
          .disableContentCompression()
          .build();

  /**
   * Sends a request, and reads the whole response.
   *
   * @throws IOException when there was no response in time
   */
  public Response send(HttpUriRequestBase request, long timeoutMs, int responseBytesMax)
      throws IOException {
    request.setConfig(
        RequestConfig.custom()
            .setResponseTimeout(Timeout.ofMilliseconds(timeoutMs))
            .setConnectionRequestTimeout(LEASE_TIMEOUT)
            .build());
    try {
      return http.execute(
          request,
          response -> {
            var entity = response.getEntity();
            var body =
                entity == null ? new byte[0] : EntityUtils.toByteArray(entity, responseBytesMax);
            return new Response(response.getCode(), List.of(response.getHeaders()), body);
          });
    } catch (IllegalStateException e) {
      throw new IOException("the HTTP client was closed during the request", e);
    }
  }

  /** Closes all connections, and so fails the running calls. */
  @Override
  public void close() {
    http.close(CloseMode.IMMEDIATE);
  }

  /**
   * A retry strategy that retries once after a broken connection, and never after a response. The
   * default would wait out the {@code Retry-After} of a 429 here, while the client waits too.
   */
  private static final class OnceMore extends DefaultRequestRetryStrategy {
    OnceMore() {
      super(1, TimeValue.ZERO_MILLISECONDS);
    }

    @Override
    protected boolean isRecoverable(HttpResponse response) {
      return false;
    }
  }
}
