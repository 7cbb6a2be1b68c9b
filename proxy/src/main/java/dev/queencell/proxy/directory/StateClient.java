package dev.queencell.proxy.directory;

import dev.queencell.http.Json;
import dev.queencell.proxy.upstream.HttpCalls;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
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
 * Calls to the tenant-state service, under the edge token.
 *
 * <p>Thread-safe. Whatever keeps an answer from coming is a {@link StateAwayException}.
 */
public final class StateClient {
  /** How the service answered, whatever that was. */
  public record Answer(int status, List<Header> headers, byte[] body) {
    public StateAwayException unexpected() {
      return new StateAwayException("the tenant state is away: it answered " + status, null);
    }

    /**
     * The body as an object.
     *
     * @throws StateAwayException when it is none
     */
    public ObjectNode json() {
      try {
        return (ObjectNode) Json.mapper().readTree(body);
      } catch (JacksonException | ClassCastException e) {
        throw new StateAwayException("the tenant state is away: it answered no JSON", e);
      }
    }
  }

  /** Where the change feed stands and what it said since. */
  record Feed(String epoch, long next, boolean reset, JsonNode changes) {}

  /** Clusters in the order of their slugs; {@code nextAfter} is null on the last page. */
  public record Page(List<ClusterView> clusters, List<QuotaUse> quotas, String nextAfter) {}

  private static final long FEED_WAIT_MS = 10_000;
  private static final long FEED_TIMEOUT_MS = FEED_WAIT_MS + 2_000;
  private static final List<Header> JSON =
      List.of(new BasicHeader("Content-Type", ContentType.APPLICATION_JSON));
  private static final long TIMEOUT_MS = 2_000;
  private static final int ANSWER_BYTES_MAX = 4 * 1024 * 1024;

  final String base;
  private final String token;
  private final HttpCalls calls;
  private final AtomicLong requests = new AtomicLong();
  private final AtomicLong requestsFailed = new AtomicLong();

  /**
   * @param base the service's address, such as {@code http://127.0.0.1:6720}
   */
  public StateClient(HttpCalls calls, URI base, String edgeToken) {
    this.calls = calls;
    this.base = base.toString().replaceAll("/+$", "");
    this.token = edgeToken;
  }

  /** All clusters, a page at a time; the first one is after the empty slug. */
  public Page clusters(String afterSlug) {
    var page =
        ask("/api/edge/clusters" + (afterSlug.isEmpty() ? "" : "?after=" + encode(afterSlug)))
            .orElseThrow(() -> new StateAwayException("the tenant state lists no clusters", null));
    var clusters = page.path("clusters").valueStream().map(ClusterView::of).toList();
    var quotas = page.path("clusters").valueStream().flatMap(QuotaUse::of).toList();
    return new Page(clusters, quotas, page.path("next_after").asString(null));
  }

  /** Whether limits are enforced; nothing when every proxy goes by its own setting. */
  public Optional<Boolean> enforce() {
    return ask("/api/edge/settings")
        .map(settings -> settings.path("enforce"))
        .filter(JsonNode::isBoolean)
        .map(JsonNode::booleanValue);
  }

  Optional<ClusterView> clusterBySlug(String slug) {
    return ask("/api/edge/clusters/by-slug/" + encode(slug)).map(ClusterView::of);
  }

  Optional<ClusterView> clusterById(String id) {
    return ask("/api/edge/clusters/by-id/" + encode(id)).map(ClusterView::of);
  }

  Optional<KeyView> keyByHash(String hash) {
    return ask("/api/edge/keys/" + encode(hash)).map(KeyView::of);
  }

  /** What a session may do. */
  SessionView session(SessionQuestion question) {
    var answer = send("POST", "/api/edge/sessions/verify", question.body());
    return switch (answer.status()) {
      case 200 -> SessionView.of(answer.json());
      case 401, 403 -> SessionView.refused(answer.status(), answer.json());
      // A tenant state that keeps no sessions knows none.
      case 404 -> SessionView.refused(401, answer.json().put("code", "unauthorized"));
      default -> throw answer.unexpected();
    };
  }

  /** Where the feed stands now. */
  Feed feedStart() {
    return feed(ask("/api/edge/changes"));
  }

  /** What changed after a position; waits for something to change. */
  Feed feedAfter(String epoch, long after) {
    var query = "?epoch=%s&after=%d&waitMs=%d".formatted(encode(epoch), after, FEED_WAIT_MS);
    return feed(ask("/api/edge/changes" + query, FEED_TIMEOUT_MS));
  }

  /** Sends a document; the answer may be any. */
  public Answer send(String method, String path, ObjectNode body) {
    return carry(method, path, JSON, Json.bytes(body), TIMEOUT_MS);
  }

  /** Sends a document that the service must take: any answer but 200 counts as away. */
  public void require(String method, String path, ObjectNode body) {
    require(method, path, body, TIMEOUT_MS);
  }

  /** The same for a caller that needs the answer and can't wait long. */
  public Answer require(String method, String path, ObjectNode body, long timeoutMs) {
    var answer = carry(method, path, JSON, Json.bytes(body), timeoutMs);
    if (answer.status() != 200) {
      throw answer.unexpected();
    }
    return answer;
  }

  /** Sends any request, also somebody else's. */
  public Answer carry(
      String method, String pathAndQuery, List<Header> headers, byte[] body, long timeoutMs) {
    var request = new HttpUriRequestBase(method, uri(pathAndQuery));
    headers.forEach(request::addHeader);
    if (body.length > 0) {
      request.setEntity(new ByteArrayEntity(body, null));
    }
    request.setHeader("x-queen-edge-token", token);
    requests.incrementAndGet();
    try {
      var answer = calls.send(request, timeoutMs, ANSWER_BYTES_MAX);
      return new Answer(answer.status(), answer.headers(), answer.body());
    } catch (IOException e) {
      requestsFailed.incrementAndGet();
      throw new StateAwayException("the tenant state is away: " + e.getMessage(), e);
    }
  }

  /** Requests so far, the change feed's among them. */
  public long requests() {
    return requests.get();
  }

  /** Those of them that were not answered. */
  public long requestsFailed() {
    return requestsFailed.get();
  }

  private URI uri(String pathAndQuery) {
    try {
      return URI.create(base + pathAndQuery);
    } catch (IllegalArgumentException e) {
      throw new StateAwayException("the tenant state can't be asked for that", e);
    }
  }

  /** The object at a path, or nothing if there is none. */
  private Optional<ObjectNode> ask(String pathAndQuery) {
    return ask(pathAndQuery, TIMEOUT_MS);
  }

  private Optional<ObjectNode> ask(String pathAndQuery, long timeoutMs) {
    var answer = carry("GET", pathAndQuery, List.of(), new byte[0], timeoutMs);
    return switch (answer.status()) {
      case 200 -> Optional.of(answer.json());
      case 404 -> Optional.empty();
      default -> throw answer.unexpected();
    };
  }

  private static Feed feed(Optional<ObjectNode> answer) {
    var page =
        answer.orElseThrow(() -> new StateAwayException("the tenant state has no feed", null));
    return new Feed(
        page.get("epoch").stringValue(),
        page.get("next").longValue(),
        page.get("reset").booleanValue(),
        page.get("changes"));
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }
}
