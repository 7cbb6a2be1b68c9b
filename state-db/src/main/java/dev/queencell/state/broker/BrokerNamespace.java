package dev.queencell.state.broker;

import dev.queencell.platform.BlockingClient;
import dev.queencell.platform.Json;
import dev.queencell.state.control.Refusal;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.http.HttpClient.Redirect;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * A client for one tenant's namespace (its queues) at a broker, over the broker's HTTP API.
 * Thread-safe.
 */
public final class BrokerNamespace implements AutoCloseable {
  /**
   * The counts that one delete call has removed; {@code complete} when nothing of the tenant is
   * left.
   */
  public record Deleted(long queues, long partitions, boolean complete) {}

  /** The status and body of a broker's response. */
  public record Response(int status, byte[] body) {}

  static final String QUEUES = "/api/v1/resources/queues";

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
  static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(20);
  private static final int SMALL_RESPONSE_BYTES_MAX = 64 * 1024;
  private static final int OK = 200;

  private final List<String> brokerUrls;
  private final String secret;
  private final UUID tenant;

  /** Follows redirects, with which a standby points to the owner. */
  private final BlockingClient http = new BlockingClient(CONNECT_TIMEOUT, Redirect.NORMAL);

  /** The broker that gets the calls; null until the first call. */
  private volatile String chosenUrl;

  /** The secret is the cell's bearer token, or null for none. */
  BrokerNamespace(List<String> brokerUrls, String secret, UUID tenant) {
    this.brokerUrls = brokerUrls;
    this.secret = secret;
    this.tenant = tenant;
  }

  /** Deletes as much of the tenant as the broker can within some seconds. */
  public Deleted deleteAll() throws IOException {
    var response = call("DELETE", "/api/v1/system/state?all=true", null, SMALL_RESPONSE_BYTES_MAX);
    var body = Json.readObjectOrEmpty(response.body());
    if (response.status() != OK) {
      throw new IOException(
          "the broker responded with %d: %s"
              .formatted(response.status(), body.path("error").asString("no reason given")));
    }
    return new Deleted(
        body.path("queues").asLong(0),
        body.path("partitions").asLong(0),
        body.path("complete").asBoolean(false));
  }

  @Override
  public void close() {
    http.close();
  }

  /**
   * Calls the broker.
   *
   * @param body JSON, or null for none
   * @param responseBytesMax a larger response fails the call
   */
  Response call(String method, String path, byte[] body, int responseBytesMax) throws IOException {
    return call(method, path, body, responseBytesMax, RESPONSE_TIMEOUT);
  }

  Response call(String method, String path, byte[] body, int responseBytesMax, Duration timeout)
      throws IOException {
    var request = BlockingClient.request(brokerUrl() + path, timeout, secret);
    request.header("x-queen-tenant", tenant.toString());
    if (body != null) {
      request.header("Content-Type", "application/json");
    }
    var publisher = body == null ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(body);
    try {
      var response = http.fetch(request.method(method, publisher), responseBytesMax);
      return new Response(response.statusCode(), response.body());
    } catch (InterruptedIOException e) {
      // Only the stop of the service interrupts a call.
      throw Refusal.unavailable("the service is stopping");
    }
  }

  /** The first broker that responds; a standby forwards to the owner. */
  private String brokerUrl() {
    for (int i = 0; chosenUrl == null; i++) {
      if (i == brokerUrls.size() - 1 || isHealthy(http, brokerUrls.get(i), CONNECT_TIMEOUT)) {
        chosenUrl = brokerUrls.get(i);
      }
    }
    return chosenUrl;
  }

  static boolean isHealthy(BlockingClient http, String url, Duration timeout) {
    var health = BlockingClient.request(url + "/health", timeout, null);
    try {
      return http.fetch(health, SMALL_RESPONSE_BYTES_MAX).statusCode() == OK;
    } catch (IOException e) {
      return false;
    }
  }
}
