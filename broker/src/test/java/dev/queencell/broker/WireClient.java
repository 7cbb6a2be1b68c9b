package dev.queencell.broker;

import dev.queencell.platform.Json;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** One tenant's client, in the words of the HTTP API. */
public record WireClient(ApiFixture api, UUID tenant) {
  /** One delivered message. */
  public record Message(JsonNode json) {
    public String text() {
      return json.get("data").stringValue();
    }

    public String transactionId() {
      return json.get("transactionId").stringValue();
    }

    public String partitionId() {
      return json.get("partitionId").stringValue();
    }

    public String leaseId() {
      return json.get("leaseId").stringValue();
    }

    public int attempt() {
      return json.get("deliveryAttempt").intValue();
    }
  }

  public static List<String> texts(List<Message> messages) {
    return messages.stream().map(Message::text).toList();
  }

  /** Pushes texts with transaction ids that are the texts themselves. */
  public JsonNode push(String queue, String partition, String... texts) {
    var body = Json.object();
    var items = body.putArray("items");
    for (var text : texts) {
      items
          .addObject()
          .put("queue", queue)
          .put("partition", partition)
          .put("transactionId", text)
          .put("payload", text);
    }
    var response = post("/api/v1/push", body);
    if (response.status() != 201) {
      throw new AssertionError(response.status() + " " + response.body());
    }
    return response.json();
  }

  /** Pops from a queue; empty for a 204. */
  public List<Message> pop(String queue, String query) {
    return popPath("/api/v1/pop/queue/" + queue + "?" + query);
  }

  public List<Message> popPath(String path) {
    var response = get(path);
    if (response.status() == 204) {
      return List.of();
    }
    if (response.status() != 200) {
      throw new AssertionError(response.status() + " " + response.body());
    }
    var messages = new ArrayList<Message>();
    response.json().get("messages").forEach(json -> messages.add(new Message(json)));
    return messages;
  }

  /** Sends a pop on a connection of its own and reads nothing. */
  public void sendPop(Socket socket, String queue, String query, String header) throws IOException {
    var request =
        String.join(
            "\r\n",
            "GET /api/v1/pop/queue/" + queue + "?" + query + " HTTP/1.1",
            "Host: localhost",
            "x-queen-tenant: " + tenant,
            header,
            "",
            "");
    socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
  }

  /** Acknowledges one message under its lease. */
  public JsonNode ack(Message message, String status) {
    return ack(message.transactionId(), message.partitionId(), message.leaseId(), status);
  }

  public JsonNode ack(String transactionId, String partitionId, String leaseId, String status) {
    return post("/api/v1/ack", item(transactionId, partitionId, leaseId, status)).json().get(0);
  }

  /** Acknowledges messages in one call, each with its own status. */
  public JsonNode ackBatch(List<Message> messages, String... statuses) {
    var body = Json.object();
    var items = body.putArray("acknowledgments");
    for (int i = 0; i < messages.size(); i++) {
      var message = messages.get(i);
      items.add(
          item(message.transactionId(), message.partitionId(), message.leaseId(), statuses[i]));
    }
    return post("/api/v1/ack/batch", body).json();
  }

  public JsonNode configure(String queue, String options) {
    var body = Json.object().put("queue", queue);
    body.set("options", Json.mapper().readTree(options));
    return post("/api/v1/configure", body).json();
  }

  public ApiFixture.Response get(String path) {
    return api.getAs(tenant, path);
  }

  public ApiFixture.Response delete(String path) {
    return api.send(api.request(path).header("x-queen-tenant", tenant.toString()).DELETE());
  }

  public ApiFixture.Response post(String path, ObjectNode body) {
    return api.postAs(tenant, path, body.toString());
  }

  private static ObjectNode item(
      String transactionId, String partitionId, String leaseId, String status) {
    return Json.object()
        .put("transactionId", transactionId)
        .put("partitionId", partitionId)
        .put("leaseId", leaseId)
        .put("status", status);
  }
}
