package dev.queencell.proxy.directory;

import dev.queencell.platform.Json;
import dev.queencell.proxy.upstream.HttpCalls;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.http.message.BasicHeader;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The proxy's HTTP client for the tenant-state service, which it authenticates to with a shared
 * secret (the edge token).
 *
 * <p>Thread-safe. Every failure to get a response is a {@link StateUnavailableException}.
 */
public final class StateClient {
  /** An HTTP response of the tenant-state service, of any status. */
  public record Response(int status, List<Header> headers, byte[] body) {
    StateUnavailableException unexpected() {
      return new StateUnavailableException(
          "the tenant-state service is unavailable: it returned " + status, null);
    }

    /** This response; any status but 200 counts as unavailable. */
    public Response accepted() {
      if (status != 200) {
        throw unexpected();
      }
      return this;
    }

    /**
     * The body as an object.
     *
     * @throws StateUnavailableException when it is none
     */
    public ObjectNode json() {
      try {
        return (ObjectNode) Json.mapper().readTree(body);
      } catch (JacksonException | ClassCastException e) {
        throw new StateUnavailableException(
            "the tenant-state service is unavailable: its response is not JSON", e);
      }
    }
  }

  /**
   * A position in the tenant-state service's change feed: the feed's epoch, and a sequence number
   * within it.
   */
  record Position(String epoch, long next) {
    static Position of(JsonNode json) {
      return new Position(json.get("epoch").stringValue(), json.get("next").longValue());
    }
  }

  /**
   * One response of the tenant-state service's change feed: the changes since the requested
   * position, the new position, and some figures for the proxy's metrics.
   *
   * @param complete whether the service publishes every change at present
   * @param proxies the number of live proxies; 0 when the service does not know it
   * @param json the whole response, with the figures
   */
  record Feed(
      Position position,
      boolean reset,
      JsonNode changes,
      boolean complete,
      int proxies,
      JsonNode json) {}

  /** The timeout while the change feed responds: the service is then slow, not unavailable. */
  static final long PATIENT_MS = 8_000;

  private static final long LEAVE_TIMEOUT_MS = 300;
  private static final long STUB_START_MS = 60_000;
  private static final List<Header> JSON =
      List.of(new BasicHeader("Content-Type", ContentType.APPLICATION_JSON));
  private static final long TIMEOUT_MS = 2_000;

  /** Holds a page of a thousand API keys with the largest grants. */
  private static final int RESPONSE_BYTES_MAX = 8 * 1024 * 1024;

  final String base;
  private final String token;
  private final HttpCalls calls;
  private final AtomicLong requests;
  private final AtomicLong requestsFailed;
  private final AtomicBoolean feedResponds;
  private final AtomicLong feedLostNanos;

  /**
   * @param base the service's address, such as {@code http://127.0.0.1:6720}
   */
  public StateClient(HttpCalls calls, URI base, String edgeToken) {
    this.calls = calls;
    this.base = base.toString().replaceAll("/+$", "");
    this.token = edgeToken;
    this.requests = new AtomicLong();
    this.requestsFailed = new AtomicLong();
    this.feedResponds = new AtomicBoolean();
    this.feedLostNanos = new AtomicLong(System.nanoTime());
  }

  /** The same client over other connections, for calls that must not queue behind the rest. */
  public StateClient(HttpCalls calls, StateClient same) {
    this.calls = calls;
    this.base = same.base;
    this.token = same.token;
    this.requests = same.requests;
    this.requestsFailed = same.requestsFailed;
    this.feedResponds = same.feedResponds;
    this.feedLostNanos = same.feedLostNanos;
  }

  /** The 200 fullest quotas of all clusters. */
  public List<QuotaUse> fullestQuotas() {
    return require("/api/edge/quotas").path("quotas").valueStream().map(QuotaUse::ofRow).toList();
  }

  /** The quotas of every cluster, at a call for each 200 clusters. */
  public List<QuotaUse> allQuotas() {
    var quotas = new ArrayList<QuotaUse>();
    for (var query = ""; query != null; ) {
      var page = require("/api/edge/clusters" + query);
      page.path("clusters").valueStream().flatMap(QuotaUse::of).forEach(quotas::add);
      query =
          page.path("next_after")
              .stringValueOpt()
              .map(slug -> "?after=" + encode(slug))
              .orElse(null);
    }
    return quotas;
  }

  /** Whether limits are enforced; nothing when every proxy goes by its own setting. */
  public Optional<Boolean> enforce() {
    return get("/api/edge/settings")
        .map(settings -> settings.path("enforce"))
        .filter(JsonNode::isBoolean)
        .map(JsonNode::booleanValue);
  }

  /** A page of all clusters and live keys. */
  ObjectNode directoryPage(String afterSlug, String afterHash) {
    return require(
        "/api/edge/directory?"
            + (afterSlug.isEmpty() ? "" : "after=" + encode(afterSlug) + "&")
            + (afterHash.isEmpty() ? "" : "after_key=" + encode(afterHash)));
  }

  /** Those of some clusters and keys that exist; at most 1,000 names of each kind. */
  Listing lookUp(Names names) {
    if (names.size() > 1) {
      var body = Json.object().putPOJO("slugs", names.slugs()).putPOJO("ids", names.ids());
      body.putPOJO("key_hashes", names.keyHashes());
      return Listing.of(require("POST", "/api/edge/directory", body, timeoutMs()).json());
    }
    var found = new Listing();
    for (var slug : names.slugs()) {
      get("/api/edge/clusters/by-slug/" + encode(slug)).map(ClusterView::of).ifPresent(found::add);
    }
    for (var id : names.ids()) {
      get("/api/edge/clusters/by-id/" + encode(id)).map(ClusterView::of).ifPresent(found::add);
    }
    for (var hash : names.keyHashes()) {
      get("/api/edge/keys/" + encode(hash))
          .ifPresent(key -> found.keys().put(hash, KeyView.of(key)));
    }
    return found;
  }

  /** The clusters of at most 1,000 tenants of brokers. */
  Listing lookUpBrokerTenants(Set<UUID> tenants) {
    var body = Json.object().putPOJO("broker_tenant_uuids", tenants);
    List.of("slugs", "ids", "key_hashes").forEach(body::putArray);
    return Listing.of(require("POST", "/api/edge/directory", body, timeoutMs()).json());
  }

  /** The hash of the live key with an id. */
  Optional<String> keyHash(String keyId) {
    return get("/api/edge/keys/by-id/" + encode(keyId))
        .flatMap(key -> key.path("hash").stringValueOpt());
  }

  /** Verifies a session, and returns its permissions. */
  SessionView session(SessionLookup lookup) {
    var response = send("POST", "/api/edge/sessions/verify", lookup.body());
    return switch (response.status()) {
      case 200 -> SessionView.of(response.json());
      case 401, 403 -> SessionView.refused(response.status(), response.json());
      // A tenant state that keeps no sessions accepts none.
      case 404 -> SessionView.refused(401, response.json().put("code", "unauthorized"));
      default -> throw response.unexpected();
    };
  }

  /**
   * Long-polls for the changes after a position.
   *
   * @param follower the {@link Membership#query}, which confirms that this proxy has applied the
   *     feed up to the position; or empty
   * @param after null to get only the current position
   */
  Feed feed(String follower, Position after, long waitMs) {
    var path = "/api/edge/changes";
    if (after != null) {
      path += "?epoch=%s&after=%d&waitMs=%d".formatted(encode(after.epoch()), after.next(), waitMs);
      path += follower;
    }
    try {
      var page = require(path, waitMs + timeoutMs());
      feedResponds.set(true);
      return new Feed(
          Position.of(page),
          page.get("reset").booleanValue(),
          page.get("changes"),
          page.path("complete").asBoolean(false),
          page.path("proxies").intValue(0),
          page);
    } catch (StateUnavailableException e) {
      if (feedResponds.get()) {
        feedLostNanos.set(System.nanoTime());
      }
      feedResponds.set(false);
      throw e;
    }
  }

  /**
   * Prepares for a stub in this process, which has no change feed and is slow on a busy machine.
   * Makes its first request, which loads classes, and allows later ones {@link #PATIENT_MS}.
   */
  public void awaitStub() {
    require("/api/edge/clusters/stub", STUB_START_MS);
    feedResponds.set(true);
  }

  /** For how long the change feed has been unavailable; 0 while it responds. */
  public long outageNanos() {
    return feedResponds.get() ? 0 : System.nanoTime() - feedLostNanos.get();
  }

  /** Unregisters a follower that stops, so that it is not counted, and no change waits for it. */
  void leaveFeed(UUID follower) {
    try {
      carry("DELETE", "/api/edge/followers/" + follower, List.of(), new byte[0], LEAVE_TIMEOUT_MS);
    } catch (StateUnavailableException e) {
      // The service gives up on a silent follower by itself.
    }
  }

  /** Sends a document, and returns the response, of any status. */
  public Response send(String method, String path, ObjectNode body) {
    return carry(method, path, JSON, Json.bytes(body), timeoutMs());
  }

  /** Sends a document that the service must accept: any status but 200 counts as unavailable. */
  public void require(String method, String path, ObjectNode body) {
    require(method, path, body, timeoutMs());
  }

  /** The same for a caller that needs the response and can't wait long. */
  public Response require(String method, String path, ObjectNode body, long timeoutMs) {
    return carry(method, path, JSON, Json.bytes(body), timeoutMs).accepted();
  }

  /** Sends any request, including one that is forwarded for a client. */
  public Response carry(
      String method, String pathAndQuery, List<Header> headers, byte[] body, long timeoutMs) {
    var request = new HttpUriRequestBase(method, uri(pathAndQuery));
    headers.forEach(request::addHeader);
    if (body.length > 0) {
      request.setEntity(new ByteArrayEntity(body, null));
    }
    request.setHeader("x-queen-edge-token", token);
    requests.incrementAndGet();
    try {
      var response = calls.send(request, timeoutMs, RESPONSE_BYTES_MAX);
      return new Response(response.status(), response.headers(), response.body());
    } catch (IOException e) {
      requestsFailed.incrementAndGet();
      throw new StateUnavailableException(
          "the tenant-state service is unavailable: " + e.getMessage(), e);
    }
  }

  /** Requests so far, the change feed's among them. */
  public long requests() {
    return requests.get();
  }

  /** The number of requests that got no response. */
  public long requestsFailed() {
    return requestsFailed.get();
  }

  private URI uri(String pathAndQuery) {
    try {
      return URI.create(base + pathAndQuery);
    } catch (IllegalArgumentException e) {
      throw new StateUnavailableException("invalid request to the tenant-state service", e);
    }
  }

  /** The object at a path, or nothing if there is none. */
  private Optional<ObjectNode> get(String pathAndQuery) {
    var response = carry("GET", pathAndQuery, List.of(), new byte[0], timeoutMs());
    return response.status() == 404 ? Optional.empty() : Optional.of(response.accepted().json());
  }

  private ObjectNode require(String pathAndQuery) {
    return require(pathAndQuery, timeoutMs());
  }

  private ObjectNode require(String pathAndQuery, long timeoutMs) {
    return carry("GET", pathAndQuery, List.of(), new byte[0], timeoutMs).accepted().json();
  }

  private long timeoutMs() {
    return feedResponds.get() ? PATIENT_MS : TIMEOUT_MS;
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }
}
