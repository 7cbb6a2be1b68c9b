package dev.queencell.broker.api.deadletters;

import dev.queencell.broker.api.deadletters.DeadLetters.DeadLetter;
import dev.queencell.broker.api.deadletters.DeadLetters.Destination;
import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Names;
import dev.queencell.broker.api.http.Page;
import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.api.http.RowsById;
import dev.queencell.broker.api.http.StoredPage;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.api.http.Uuids;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.node.ObjectNode;

/**
 * The HTTP routes for dead letters, the messages that a consumer group failed to process. {@code
 * /api/v1/dlq} lists and purges them, and replays one by its id. {@code /api/v1/messages} deletes
 * or retries them by the original message's partition and producer-assigned transaction id. A
 * message that is still in its queue can be neither deleted nor retried.
 */
public record DeadLetterRoutes(
    DeadLetters deadLetters, Maintenance maintenance, PayloadCipher cipher) {
  private static final int LIMIT_DEFAULT = 100;
  private static final String ADDRESS = "/api/v1/messages/{partitionId}/{transactionId}";
  private static final String NO_ROW_AT_ADDRESS =
      "No dead-letter row for this address. Only dead letters can be deleted or retried; a live"
          + " message can't.";
  private static final String NO_ROW =
      "No dead-letter row has this id. It was replayed, deleted or purged, or never existed.";
  private static final String MAINTENANCE =
      "Push maintenance mode is on: nothing was changed. Try again when it is off.";

  public void register(ApiRoutes routes) {
    routes.get("/api/v1/dlq", this::list);
    routes.delete("/api/v1/dlq", request -> purge(request.tenant(), request.query()));
    routes.post("/api/v1/dlq/{id}/replay", this::replay);
    routes.delete(ADDRESS, this::delete);
    routes.post(ADDRESS + "/retry", this::retry);
  }

  private StoredPage list(ApiRequest request) {
    var tenant = request.tenant();
    var query = request.query();
    var page = Page.of(query, LIMIT_DEFAULT);
    var queue = query.storable("queue");
    var group = query.storable("consumerGroup");
    var list =
        new DeadLetterList(
            tenant,
            queue,
            group,
            signature(query),
            DeadLetters.checkedSearch(query.text("errorContains")),
            micros(query, "from", Long.MIN_VALUE),
            micros(query, "to", Long.MAX_VALUE));
    var found = list.page(deadLetters.calls(), page, request.pageBytes());
    return new StoredPage(
        "messages",
        new RowsById(
            found.keys(), ids -> deadLetters.read(tenant, ids).stream().map(this::row).toList()),
        (rows, complete) ->
            Document.of("pagination", page)
                .put("total", rows)
                .putUnlessNull("complete", (complete && found.complete()) ? null : false));
  }

  private static long micros(Query query, String name, long absent) {
    var text = query.text(name);
    if (text == null) {
      return absent;
    }
    var time = Times.checked(text, "bad query: " + name);
    return TimeUnit.MICROSECONDS.convert(Duration.between(Instant.EPOCH, time));
  }

  private Document row(DeadLetter letter) {
    var payload = cipher.opened(letter.payload());
    var failedAt = Times.instant(letter.failedAtMicros());
    return Document.of("id", letter.id())
        .put("transactionId", letter.transactionId())
        .put("partitionId", letter.partitionId().toUuid())
        .put("queue", letter.queue())
        .put("partition", letter.partition())
        .put("consumerGroup", letter.group())
        .put("errorMessage", letter.error())
        .put("signature", letter.signature())
        .put("retryCount", letter.retryCount())
        .put("data", payload)
        .putUnlessNull("isEncrypted", payload.equals(letter.payload()) ? null : true)
        .putUnlessNull("headers", cipher.opened(letter.headers()))
        .put("producerSub", null)
        .put("createdAt", failedAt)
        .put("failedAt", failedAt);
  }

  private Document purge(UUID tenant, Query query) {
    var queue = query.storable("queue");
    if (queue == null) {
      throw HttpProblem.badRequest("queue is required");
    }
    var group = query.narrowing("consumerGroup");
    long deleted = deadLetters.purge(tenant, queue, group, signature(query));
    return Document.success()
        .put("deleted", deleted)
        .put("queue", queue)
        .put("consumerGroup", group);
  }

  /** The error signature to filter by; the empty text matches dead letters with an empty error. */
  private static String signature(Query query) {
    return DeadLetters.checkedSignature(query.textOrEmpty("signature"));
  }

  private Document delete(ApiRequest request) {
    var tenant = request.tenant();
    if (deadLetters.delete(tenant, request.path("partitionId"), request.transactionId()) == 0) {
      return notFound(address(request), NO_ROW_AT_ADDRESS);
    }
    return Document.success()
        .putAll(address(request))
        .put("message", "Message deleted successfully");
  }

  private Document retry(ApiRequest request) {
    var tenant = request.tenant();
    if (maintenance.pushPaused()) {
      return paused();
    }
    Optional<UUID> newest;
    try {
      newest = deadLetters.newest(tenant, request.path("partitionId"), request.transactionId());
    } catch (IllegalStateException e) {
      throw new HttpProblem(500, "dlq lookup failed: " + e.getMessage(), null);
    }
    // Queen MQ's retry reaches all groups, and its libraries can't ask for that.
    var toAllGroups = new Destination(null, null, true);
    return newest
        .flatMap(id -> deadLetters.replay(tenant, id, toAllGroups, QueueCaps.NONE))
        .orElseGet(() -> notFound(address(request), NO_ROW_AT_ADDRESS));
  }

  private Document replay(ApiRequest request) {
    var tenant = request.tenant();
    if (maintenance.pushPaused()) {
      return paused();
    }
    var destination =
        destination(
            request.body(body ->
                Slice.of(body).text().isBlank()
                    ? Json.object()
                    : ApiRequest.agreed(body, Json.readObject(body))));
    var text = request.path("id");
    return Optional.ofNullable(Uuids.parse(text))
        .flatMap(id -> deadLetters.replay(tenant, id, destination, request.exchange.caps()))
        .orElseGet(() -> notFound(Document.of("result", "gone").put("dlqId", text), NO_ROW));
  }

  /** Queen MQ calls the destination {@code queue}, and a replay job calls it {@code toQueue}. */
  private static Destination destination(ObjectNode body) {
    var queue = destinationName(body, "queue");
    var toQueue = destinationName(body, "toQueue");
    if (queue != null && toQueue != null) {
      throw HttpProblem.badRequest(
          "bad body: queue and toQueue both name the destination; send one");
    }
    return new Destination(
        queue == null ? toQueue : queue,
        destinationName(body, "partition"),
        ApiRequest.flag(body, "allGroups"));
  }

  /** The queue or the partition of a destination, trimmed; null when it is not given. */
  private static String destinationName(ObjectNode destination, String field) {
    var name = ApiRequest.text(destination, field);
    if (name != null && name.isBlank()) {
      throw HttpProblem.badRequest("bad body: " + field + " is blank");
    }
    return name == null ? null : Names.checked(name.strip(), field);
  }

  private static Document address(ApiRequest request) {
    return Document.of("partitionId", request.path("partitionId"))
        .put("transactionId", request.transactionId());
  }

  private static Document notFound(Document requested, String why) {
    return Document.failure(404)
        .putAll(requested)
        .put("error", "Message not found")
        .put("message", why);
  }

  private static Document paused() {
    return Document.failure(503)
        .put("result", "maintenance")
        .put("dlqRowRemoved", false)
        .put("error", MAINTENANCE);
  }
}
