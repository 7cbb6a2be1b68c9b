package dev.queencell.platform;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;

/**
 * A blocking HTTP/1.1 client for occasional calls; only {@link #start} does not wait. An interrupt
 * ends a call with {@link InterruptedIOException}, and the thread's interrupt flag stays set.
 * Thread-safe.
 */
public final class BlockingClient implements AutoCloseable {
  private final HttpClient.Builder settings;

  // Guarded by the monitor.
  private HttpClient client;
  private boolean isClosed;

  /** A client that follows no redirect. */
  public BlockingClient(Duration connectTimeout) {
    this(connectTimeout, HttpClient.Redirect.NEVER);
  }

  public BlockingClient(Duration connectTimeout, HttpClient.Redirect redirects) {
    var builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    settings = builder.connectTimeout(connectTimeout).followRedirects(redirects);
  }

  /** Before the first call: trusts only the certificates of this context. */
  public BlockingClient with(SSLContext tls) {
    settings.sslContext(tls);
    return this;
  }

  /** Built at the first call: that reads the trust store, and many processes never call. */
  private synchronized HttpClient client() {
    if (client == null) {
      client = settings.build();
    }
    if (isClosed) {
      client.shutdownNow();
    }
    return client;
  }

  /** Begins a request, with a bearer token unless the token is null. */
  public static HttpRequest.Builder request(String url, Duration timeout, String token) {
    var request = HttpRequest.newBuilder(URI.create(url)).timeout(timeout);
    return token == null ? request : request.header("Authorization", "Bearer " + token);
  }

  /** Reads a whole response; fails above the limit. The timeout also covers a slow body. */
  public HttpResponse<byte[]> fetch(HttpRequest.Builder builder, int bytesMax) throws IOException {
    var request = builder.build();
    var whole = BodyHandlers.limiting(BodyHandlers.ofByteArray(), bytesMax);
    return await(request, client().sendAsync(request, whole));
  }

  /** Waits for the head of a response; the caller closes the body. */
  public HttpResponse<InputStream> stream(HttpRequest request) throws IOException {
    return await(request, start(request));
  }

  /** Sends a request, and leaves the wait for the head to the caller. */
  public CompletableFuture<HttpResponse<InputStream>> start(HttpRequest request) {
    return client().sendAsync(request, BodyHandlers.ofInputStream());
  }

  private static <T> T await(HttpRequest request, CompletableFuture<T> response)
      throws IOException {
    try {
      return response.get(request.timeout().orElseThrow().toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
    } catch (TimeoutException e) {
      response.cancel(true);
      throw new HttpTimeoutException("request timed out");
    } catch (InterruptedException e) {
      response.cancel(true);
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  /** Aborts all calls. */
  @Override
  public synchronized void close() {
    isClosed = true;
    if (client != null) {
      client.shutdownNow();
    }
  }
}
