package dev.queencell.cell.api;

import dev.queencell.platform.BlockingClient;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;

/**
 * A blocking HTTP client for one server's API, which adds fixed headers to every call. A failed
 * connection or a timeout never throws: it becomes a response with status 0. Thread-safe.
 */
public final class Api implements AutoCloseable {
  private static final int SECRET_BYTES = 32;

  /** Payloads are the users' JSON, which the broker never parses, so they may be of any shape. */
  private static final JsonMapper RESPONSES =
      JsonMapper.builder(
              JsonFactory.builder()
                  .streamReadConstraints(
                      StreamReadConstraints.builder()
                          .maxNumberLength(Integer.MAX_VALUE)
                          .maxNameLength(Integer.MAX_VALUE)
                          .build())
                  .build())
          .build();

  private final String url;
  private final Map<String, String> headers;
  private final Duration deadline;
  private final BlockingClient client;

  /**
   * The status and body of an HTTP response.
   *
   * @param status 0 when no complete response arrived
   * @param body with status 0, the reason for the failure
   */
  public record Response(int status, String body) {
    public boolean isSuccess() {
      return status / 100 == 2;
    }

    /** The body as JSON; a missing node when the body is none. */
    public JsonNode json() {
      try {
        return RESPONSES.readTree(body);
      } catch (JacksonException e) {
        return MissingNode.getInstance();
      }
    }
  }

  /**
   * Opens no connection yet.
   *
   * @param headers may name {@code Host} only after {@link #allowHostHeader}
   * @param deadline for a whole call
   * @param trusted certificates for https; empty for the JDK's authorities
   */
  public Api(
      String url, Map<String, String> headers, Duration deadline, List<X509Certificate> trusted) {
    this.url = url;
    this.headers = Map.copyOf(headers);
    this.deadline = deadline;
    var plain = new BlockingClient(deadline);
    client = trusted.isEmpty() ? plain : plain.with(trusting(trusted));
  }

  /**
   * Lets calls name a cluster in {@code Host}. The JDK reads this setting once, so a {@code main}
   * calls this before the first use of any HTTP client.
   */
  public static void allowHostHeader() {
    System.setProperty("jdk.httpclient.allowRestrictedHeaders", "host");
  }

  /** A text as one segment of a path, or as the value of a query parameter. */
  public static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** A random secret for a queue's target. */
  public static String newTargetSecret() {
    var key = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(key);
    return "whsec_" + Base64.getEncoder().encodeToString(key);
  }

  public String url() {
    return url;
  }

  public Response get(String path) throws InterruptedException {
    return send("GET", path, "");
  }

  /** Sends a JSON body, or none when {@code body} is empty. */
  public Response send(String method, String path, String body) throws InterruptedException {
    var request =
        BlockingClient.request(url + path, deadline, null)
            .header("Content-Type", "application/json")
            .method(
                method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
    headers.forEach(request::header);
    try {
      var response = client.fetch(request, Integer.MAX_VALUE);
      return new Response(
          response.statusCode(), new String(response.body(), StandardCharsets.UTF_8));
    } catch (HttpTimeoutException e) {
      return new Response(0, "timed out after %d s".formatted(deadline.toSeconds()));
    } catch (IOException e) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      return new Response(0, e.getMessage() == null ? "can't connect" : e.getMessage());
    }
  }

  @Override
  public void close() {
    client.close();
  }

  /** Trusts only these certificates; without any, the JDK's authorities. */
  public static TrustManager[] trustManagers(List<X509Certificate> trusted)
      throws GeneralSecurityException, IOException {
    var store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    for (var certificate : trusted) {
      store.setCertificateEntry("trusted-" + store.size(), certificate);
    }
    var factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(trusted.isEmpty() ? null : store);
    return factory.getTrustManagers();
  }

  private static SSLContext trusting(List<X509Certificate> trusted) {
    try {
      var context = SSLContext.getInstance("TLS");
      context.init(null, trustManagers(trusted), null);
      return context;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException("the certificates can't be used: " + e.getMessage(), e);
    }
  }
}
