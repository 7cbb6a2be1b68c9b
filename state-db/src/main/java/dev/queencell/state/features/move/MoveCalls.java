package dev.queencell.state.features.move;

import static java.net.URLEncoder.encode;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.platform.BlockingClient;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import dev.queencell.state.control.Cells;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The HTTP calls to one broker that are needed to move a cluster (a tenant's set of queues) between
 * cells (installations). An error response or none at all is an {@link IOException} that names the
 * cell.
 */
final class MoveCalls implements AutoCloseable {
  private static final Duration QUESTION_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration STEP_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration HISTORY_TIMEOUT = Duration.ofHours(1);

  /**
   * Steps that a broker throttles in favour of its tenants may take this multiple of the move's
   * time limit.
   */
  private static final int PACED_FACTOR = 10;

  private static final Duration SPOOL_WAIT = Duration.ofSeconds(5);
  private static final long SPOOL_POLL_MS = 100;
  private static final int RESPONSE_BYTES_MAX = 16 * 1024 * 1024;

  private final Cells.Cell cell;
  private final UUID tenant;
  private final long id;
  private final int maxSeconds;
  private final BlockingClient http = new BlockingClient(Duration.ofSeconds(2));
  private String ownerUrl;

  /**
   * @param tenant the cluster's namespace in that cell's broker
   * @param id the move's id
   * @param maxSeconds the time limit of the copy during which the cluster is blocked
   */
  MoveCalls(Cells.Cell cell, UUID tenant, long id, int maxSeconds) {
    this.cell = cell;
    this.tenant = tenant;
    this.id = id;
    this.maxSeconds = maxSeconds;
  }

  JsonNode take(String step) throws IOException {
    return take(step, Json.object());
  }

  JsonNode take(String step, JsonNode body) throws IOException {
    return json(send(step(step, "").POST(BodyPublishers.ofByteArray(Json.bytes(body)))));
  }

  /** What the cell has of this namespace and of those after it, in their order. */
  List<Copy> copies(int rows) throws IOException {
    var url = "%s/internal/api/moves?from=%s&rows=%d".formatted(owner(), tenant, rows);
    return json(send(request(url)))
        .path("copies")
        .valueStream()
        .map(row ->
            new Copy(
                cell.slug(),
                UUID.fromString(row.get("tenant").asString()),
                row.get("move").asLong(),
                row.get("state").asString(),
                row.get("hasData").asBoolean()))
        .toList();
  }

  /** The step {@code admit} for a copy of a backup, whose targets the broker stops. */
  JsonNode admitRestored() throws IOException {
    return json(send(step("admit", "&restored=true").POST(BodyPublishers.noBody())));
  }

  /**
   * Describes the cluster, so that a target can check that it fits. The broker may read all of the
   * cluster's data for that.
   *
   * @param sinceMicros the timestamp of an earlier description, or 0
   */
  JsonNode describe(long sinceMicros) throws IOException {
    var request = step("describe", "&since=" + sinceMicros);
    return json(send(request.timeout(STEP_TIMEOUT.plus(paced())).POST(BodyPublishers.noBody())));
  }

  /**
   * Streams the segments of a cluster that is being served to another cell.
   *
   * @param after the mark that the previous copy returned, or null
   * @return the numbers of rows by table, and the next mark as {@code after}
   */
  ObjectNode copyAhead(MoveCalls target, String after) throws IOException {
    return copy(target, "ahead", after, paced());
  }

  /** The same for the other rows of a blocked cluster, except its history. */
  ObjectNode copyRest(MoveCalls target, String after) throws IOException {
    return copy(target, "rest", after, Duration.ofSeconds(maxSeconds));
  }

  /** The same for the history; the target stores it only once. */
  ObjectNode copyHistory(MoveCalls target) throws IOException {
    return copy(target, "history", null, HISTORY_TIMEOUT);
  }

  private Duration paced() {
    return Duration.ofSeconds((long) PACED_FACTOR * maxSeconds);
  }

  private ObjectNode copy(MoveCalls target, String part, String after, Duration timeout)
      throws IOException {
    var query = "&part=" + part + (after == null ? "" : "&after=" + encode(after, UTF_8));
    try (var rows = send(step("export", query).timeout(timeout).POST(BodyPublishers.noBody()))) {
      var request = target.step("import", "").timeout(timeout);
      return json(target.send(request.POST(BodyPublishers.ofInputStream(() -> rows))));
    }
  }

  /** Waits until no broker of the cell can have a push of the cluster in its spool. */
  void awaitEmptySpools() throws IOException {
    long deadlineNanos = System.nanoTime() + SPOOL_WAIT.toNanos();
    for (var url :
        Stream.concat(cell.brokerUrls().stream(), Stream.of(owner())).distinct().toList()) {
      while (mayHoldPushes(json(send(request(url + "/api/v1/status/buffers"))))) {
        if (System.nanoTime() - deadlineNanos >= 0 || !Interrupts.sleep(SPOOL_POLL_MS)) {
          throw failure("the broker at %s has pushes in its spool".formatted(url));
        }
      }
    }
  }

  /** Only the deferred records of a spool are counted by tenant. */
  private boolean mayHoldPushes(JsonNode spool) {
    var deferred = spool.path("deferred");
    return deferred.has(tenant.toString())
        || spool.path("pending").asLong(1)
            > deferred.valueStream().mapToLong(JsonNode::asLong).sum();
  }

  boolean hasEphemeralQueues() throws IOException {
    var list =
        request(owner() + "/api/v1/ephemeral/queues").header("x-queen-tenant", tenant.toString());
    return !json(send(list)).path("queues").isEmpty();
  }

  private HttpRequest.Builder step(String step, String query) throws IOException {
    return request(
            "%s/internal/api/moves/%s?tenant=%s&move=%d%s"
                .formatted(owner(), step, tenant, id, query))
        .timeout(STEP_TIMEOUT);
  }

  private String owner() throws IOException {
    var failure = failure("it has no active broker");
    for (var urls = cell.brokerUrls().iterator(); ownerUrl == null; ) {
      if (!urls.hasNext()) {
        throw failure;
      }
      var url = urls.next();
      try {
        var status = json(send(request(url + "/status")));
        ownerUrl =
            switch (status.path("role").asString("")) {
              case "owner" -> url;
              case "standby" -> status.path("ownerUrl").stringValue(null);
              default -> null;
            };
      } catch (IOException e) {
        failure = e;
      }
    }
    return ownerUrl;
  }

  private HttpRequest.Builder request(String url) {
    return BlockingClient.request(url, QUESTION_TIMEOUT, cell.cellSecret());
  }

  private InputStream send(HttpRequest.Builder builder) throws IOException {
    var request = builder.build();
    HttpResponse<InputStream> response;
    try {
      response = http.stream(request);
    } catch (IOException e) {
      throw failure(
          "no response from %s%s (%s)"
              .formatted(request.uri().getAuthority(), request.uri().getPath(), e));
    }
    if (response.statusCode() != 200) {
      throw failure(
          json(response.body())
              .path("error")
              .asString("it responded with " + response.statusCode()));
    }
    return response.body();
  }

  private static ObjectNode json(InputStream body) throws IOException {
    try (body) {
      return Json.readObjectOrEmpty(body.readNBytes(RESPONSE_BYTES_MAX));
    }
  }

  private IOException failure(String why) {
    return new IOException("cell %s: %s".formatted(cell.slug(), why));
  }

  @Override
  public void close() {
    http.close();
  }
}
