package dev.queencell.testsupport;

import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** One message in the JSON response to a pop. */
public record Message(JsonNode json) {
  public static List<String> texts(List<Message> messages) {
    return messages.stream().map(Message::text).toList();
  }

  /** The payload, which must be a JSON string. */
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

  /** A new JSON object with the message's transaction id and partition id. */
  public ObjectNode ids() {
    var ids = ApiResponse.JSON.createObjectNode();
    return ids.put("transactionId", transactionId()).put("partitionId", partitionId());
  }

  /** A new acknowledgement of the message under its lease, with no status. */
  public ObjectNode ack() {
    return ids().put("leaseId", leaseId());
  }

  public ObjectNode ack(String status) {
    return ack().put("status", status);
  }
}
