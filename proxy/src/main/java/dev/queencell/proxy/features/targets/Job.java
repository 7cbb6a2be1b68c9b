package dev.queencell.proxy.features.targets;

import java.util.Map;
import tools.jackson.databind.node.ObjectNode;

/**
 * A popped message on its way to a target.
 *
 * @param fields the message's other fields in the pop's response, by name
 * @param headers the message's own
 * @param isReadable false if the broker could not decrypt it
 */
record Job(
    Map<String, String> fields,
    Map<String, String> headers,
    Popped.Payload payload,
    boolean isReadable) {
  String field(String name) {
    return fields.getOrDefault(name, "");
  }

  /** Adds the fields by which an acknowledgement names this delivery. */
  ObjectNode identify(ObjectNode acknowledgement) {
    return acknowledgement
        .put("transactionId", field("transactionId"))
        .put("partitionId", field("partitionId"))
        .put("leaseId", field("leaseId"))
        .put("offset", Long.parseLong(field("offset")));
  }
}
