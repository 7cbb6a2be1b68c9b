package dev.queencell.state.broker;

import dev.queencell.http.Json;
import dev.queencell.state.control.Refusal;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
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

  /** What the broker said. */
  public record Answer(int status, byte[] body) {}

  static final String QUEUES = "/api/v1/resources/queues";
  private static final String GROUPS = "/api/v1/consumer-groups";

  /** What one call deletes of groups or ephemeral queues; the next one does the rest. */
  private static final int GROUPS_MAX = 1_000;

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(20);
  private static final int OK = 200;
  private static final int NOT_FOUND = 404;

  private final List<String> brokerUrls;

  /** Null until the first call. */
  private volatile String chosenUrl;

  private final String secret;
  private final UUID tenant;
  private final HttpClient http =
      HttpClient.newBuilder()
          .connectTimeout(CONNECT_TIMEOUT)
          .version(HttpClient.Version.HTTP_1_1)
          // A standby points to the owner.
          .followRedirects(HttpClient.Redirect.NORMAL)
          .build();

  /**
   * @param brokerUrls of the cell's brokers
   * @param secret the cell's bearer token, or null for none
   */
  public BrokerNamespace(List<String> brokerUrls, String secret, UUID tenant) {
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

  /**
   * What the broker lists.
   *
   * @param pointer where the list is in the answer
   */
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
    // One that fails is another's neighbour in the next call.
    Collections.shuffle(names);
    return deleteSome(GROUPS, names);
  }

  /**
   * Deletes some of the key-value state, timers and stream queries.
   *
   * @return true when nothing of them is left
   */
  public boolean deleteState() throws IOException {
    return ofFamily("DELETE", "/api/v1/system/state")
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
    var request =
        HttpRequest.newBuilder(URI.create(brokerUrl() + path))
            .timeout(ANSWER_TIMEOUT)
            .header("x-queen-tenant", tenant.toString());
    if (secret != null) {
      request.header("Authorization", "Bearer " + secret);
    }
    if (body != null) {
      request.header("Content-Type", "application/json");
    }
    var publisher = body == null ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(body);
    var response = send(request.method(method, publisher), BodyHandlers.ofInputStream());
    try (var in = response.body()) {
      var answer = in.readNBytes(answerBytesMax);
      if (in.read() >= 0) {
        throw new IOException("its answer is larger than %d bytes".formatted(answerBytesMax));
      }
      return new Answer(response.statusCode(), answer);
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
    var health = HttpRequest.newBuilder(URI.create(url + "/health")).timeout(CONNECT_TIMEOUT);
    try {
      return send(health, BodyHandlers.discarding()).statusCode() == OK;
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

  /** Only the stop of the service interrupts a call. */
  private <T> HttpResponse<T> send(HttpRequest.Builder request, HttpResponse.BodyHandler<T> body)
      throws IOException {
    try {
      return http.send(request.build(), body);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Refusal.unavailable("the service is stopping");
    }
  }
}
