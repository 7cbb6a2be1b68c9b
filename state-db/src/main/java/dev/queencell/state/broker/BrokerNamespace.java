package dev.queencell.state.broker;

import dev.queencell.http.BlockingClient;
import dev.queencell.platform.Json;
import dev.queencell.state.control.Refusal;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient.Redirect;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** One tenant's queues at its broker, over the broker's own HTTP API. Thread-safe. */
public final class BrokerNamespace implements AutoCloseable {
  /** A queue as the broker lists it. */
  public record Queue(String name, long partitions) {}

  /** The broker's status and body. */
  public record Answer(int status, byte[] body) {}

  static final String QUEUES = "/api/v1/resources/queues";
  private static final String GROUPS = "/api/v1/consumer-groups";

  /** The most groups or ephemeral queues that one call deletes; the next call does the rest. */
  private static final int GROUPS_MAX = 1_000;

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(20);
  private static final int HEALTH_BYTES_MAX = 64 * 1024;
  private static final int OK = 200;
  private static final int NOT_FOUND = 404;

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

  /** The tenant's queues. */
  public List<Queue> queues() throws IOException {
    var queues = new ArrayList<Queue>();
    for (var queue : list(QUEUES, "/queues")) {
      queues.add(new Queue(queue.path("name").asString(), queue.path("partitions").asLong(0)));
    }
    return queues;
  }

  /** The list at a JSON pointer in the broker's answer. */
  private JsonNode list(String path, String pointer) throws IOException {
    var answer = ok("GET", path);
    try {
      var listed = Json.mapper().readTree(answer).at(pointer);
      if (!listed.isArray()) {
        throw new IOException("the broker's answer to %s has no list".formatted(path));
      }
      return listed;
    } catch (JacksonException e) {
      throw new IOException("the broker's answer to %s is not JSON".formatted(path), e);
    }
  }

  /** Deletes a queue; one that is gone already is fine. */
  public void delete(String queue) throws IOException {
    delete(QUEUES, queue);
  }

  /**
   * Deletes the groups that are left without a queue: those of consumers that wait for one which
   * never came, or not again. The broker forgets the queue's name with the last of them.
   *
   * @return false when there were none
   */
  public boolean deleteGroups() throws IOException {
    var distinct = new HashSet<String>();
    list(GROUPS, "").forEach(group -> distinct.add(group.path("name").asString()));
    var names = new ArrayList<>(distinct);
    // A group that fails must not hold up the same others in the next call.
    Collections.shuffle(names);
    return deleteSome(GROUPS, names);
  }

  /**
   * Deletes some of the key-value state, timers and stream queries.
   *
   * @return true when nothing of them is left
   */
  public boolean deleteState() throws IOException {
    try {
      return deleteState("");
    } catch (IOException e) {
      // The broker may be unable to load the tenant. An older broker refuses the parameter.
      return deleteState("?force=true");
    }
  }

  private boolean deleteState(String query) throws IOException {
    return ofFamily("DELETE", "/api/v1/system/state" + query)
        .map(answer -> answer.path("complete").asBoolean(false))
        .orElse(true);
  }

  /**
   * Deletes ephemeral queues with their declarations.
   *
   * @return false when there were none
   */
  public boolean deleteEphemeralQueues() throws IOException {
    var names =
        ofFamily("GET", "/api/v1/ephemeral/queues")
            .map(answer -> answer.findValuesAsString("queue"))
            .orElse(List.of());
    return deleteSome("/api/v1/ephemeral/queue", names);
  }

  private boolean deleteSome(String path, List<String> names) throws IOException {
    for (var name : names.subList(0, Math.min(names.size(), GROUPS_MAX))) {
      delete(path, name);
    }
    return !names.isEmpty();
  }

  /** Empty where an older broker lacks the family, and so keeps nothing of it. */
  private Optional<JsonNode> ofFamily(String method, String path) throws IOException {
    var answer = call(method, path, null, Integer.MAX_VALUE);
    return answer.status() == NOT_FOUND
        ? Optional.empty()
        : Optional.of(Json.readObjectOrEmpty(ok(method, path, answer)));
  }

  private void delete(String path, String name) throws IOException {
    // Dots would be read as a way through the path.
    var encoded =
        URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20").replace(".", "%2E");
    var _ = ok("DELETE", path + "/" + encoded);
  }

  @Override
  public void close() {
    http.close();
  }

  /**
   * Calls the broker.
   *
   * @param body JSON, or null for none
   * @param answerBytesMax a larger answer is a failure
   */
  Answer call(String method, String path, byte[] body, int answerBytesMax) throws IOException {
    var request = BlockingClient.request(brokerUrl() + path, ANSWER_TIMEOUT, secret);
    request.header("x-queen-tenant", tenant.toString());
    if (body != null) {
      request.header("Content-Type", "application/json");
    }
    var publisher = body == null ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(body);
    try {
      var response = http.fetch(request.method(method, publisher), answerBytesMax);
      return new Answer(response.statusCode(), response.body());
    } catch (InterruptedIOException e) {
      // Only the stop of the service interrupts a call.
      throw Refusal.unavailable("the service is stopping");
    }
  }

  /** The first broker that answers; a standby forwards to the owner. */
  private String brokerUrl() {
    for (int i = 0; chosenUrl == null; i++) {
      if (i == brokerUrls.size() - 1 || isWell(brokerUrls.get(i))) {
        chosenUrl = brokerUrls.get(i);
      }
    }
    return chosenUrl;
  }

  private boolean isWell(String url) {
    var health = BlockingClient.request(url + "/health", CONNECT_TIMEOUT, null);
    try {
      return http.fetch(health, HEALTH_BYTES_MAX).statusCode() == OK;
    } catch (IOException e) {
      return false;
    }
  }

  /** The body of an answer that says 200. */
  private byte[] ok(String method, String path) throws IOException {
    return ok(method, path, call(method, path, null, Integer.MAX_VALUE));
  }

  private static byte[] ok(String method, String path, Answer answer) throws IOException {
    if (answer.status() != OK) {
      throw new IOException(
          "the broker answered %d to %s of %s"
              .formatted(answer.status(), method, URI.create(path).getPath()));
    }
    return answer.body();
  }
}
