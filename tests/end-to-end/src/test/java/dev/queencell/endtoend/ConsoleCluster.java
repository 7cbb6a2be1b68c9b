package dev.queencell.endtoend;

import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiRequest;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Message;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/** API calls that prepare or inspect a cluster while a test drives the console. Thread-safe. */
record ConsoleCluster(ConsoleCell cell, String slug) {
  /** A pop takes one message of each partition, and each of them can fail by itself. */
  private static final int PARTITIONS = 250;

  /** A client that acts on this cluster with a person's session. */
  ApiClient as(String email) {
    return cell.proxy.withBearer(cell.session(email)).with("x-queen-act-cluster", slug);
  }

  ApiResponse send(String method, String path, String body) {
    return as(ConsoleCell.ADMIN).send(new ApiRequest(method, path, body));
  }

  JsonNode get(String path) {
    return send("GET", path, "").ok();
  }

  JsonNode post(String path, Object body) {
    return send("POST", path, Json.mapper().writeValueAsString(body)).ok();
  }

  void configure(String queue, Map<String, ?> options) {
    post("/api/v1/configure", Map.of("queue", queue, "options", options));
  }

  void push(String queue, String partition, Object payload) {
    post("/api/v1/push", Map.of("items", List.of(item(queue, partition, payload))));
  }

  /** Leases what there is, from the queue's start on. */
  JsonNode pop(String queue, String group) {
    return get(popPath(queue, group)).path("messages");
  }

  static String popPath(String queue, String group) {
    return "/api/v1/pop/queue/%s?consumerGroup=%s&subscriptionMode=all&batch=%d&partitions=%3$d"
        .formatted(queue, group, PARTITIONS);
  }

  void ack(String group, JsonNode messages, String status, String error) {
    post("/api/v1/ack/batch", acks(group, messages, status, error));
  }

  static JsonNode acks(String group, JsonNode messages, String status, String error) {
    var body = Json.object().put("consumerGroup", group);
    var acks = body.putArray("acknowledgments");
    for (var message : messages) {
      acks.add(new Message(message).ack(status).put("error", error));
    }
    return body;
  }

  /** Pushes messages {@code {"order":0}} and so on, which the group "workers" gives up on. */
  void deadLetters(String queue, int count, String error) {
    for (int first = 0; first < count; first += PARTITIONS) {
      var items =
          IntStream.range(first, Math.min(count, first + PARTITIONS))
              .mapToObj(n -> item(queue, "customer-" + n % PARTITIONS, Map.of("order", n)))
              .toList();
      post("/api/v1/push", Map.of("items", items));
      giveUp(queue, error);
    }
  }

  /** Makes a dead letter of every message that the group "workers" has yet to complete. */
  void giveUp(String queue, String error) {
    for (var popped = pop(queue, "workers"); !popped.isEmpty(); popped = pop(queue, "workers")) {
      ack("workers", popped, "dlq", error);
    }
  }

  /** Sets the cluster's status, plan or overrides, as an operator. */
  void set(String term, Map<String, ?> body) {
    var id = cell.control("GET", "/clusters/" + slug, Map.of()).get("id").asString();
    cell.control("PUT", "/clusters/%s/%s".formatted(id, term), body);
  }

  /** One of a queue's totals: "total", "pending", "processing" or "deadLetter". */
  int count(String queue, String total) {
    return get("/api/v1/resources/queues/" + queue).get("totals").get(total).intValue();
  }

  private static Map<String, Object> item(String queue, String partition, Object payload) {
    return Map.of("queue", queue, "partition", partition, "payload", payload);
  }
}
