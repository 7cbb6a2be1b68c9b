package dev.queencell.proxy.edge;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import tools.jackson.databind.JsonNode;

/**
 * Which requests do the same when they are carried out twice: whatever only reads, pops, renewals,
 * acknowledgements that name their lease or complete their message, and pushes whose messages all
 * have ids; of these the broker refuses what deduplication does not cover.
 */
final class Harmless {

  /** A larger body is not worth the tree that it takes to look at it. */
  private static final int BODY_BYTES_MAX = 256 * 1024;

  private Harmless() {}

  static boolean isTwice(Exchange exchange, byte[] body) {
    return switch (exchange.route) {
      case POP, EPHEMERAL_POP, FETCH, CONSUME_OTHER, READ -> true;
      case ACK -> all(body, "acknowledgments");
      case PUSH -> all(body, "items");
      default -> exchange.reads();
    };
  }

  private static boolean all(byte[] body, String list) {
    if (body.length > BODY_BYTES_MAX) {
      return false;
    }
    JsonNode document;
    try {
      document = Json.readObject(body);
    } catch (HttpProblem e) {
      return false;
    }
    boolean pushes = list.equals("items");
    var items = document.path(list);
    if (!items.isArray()) {
      return !pushes && isBound(document);
    }
    for (var item : items) {
      if (pushes ? item.path("transactionId").asString("").isEmpty() : !isBound(item)) {
        return false;
      }
    }
    return true;
  }

  /** Without its lease a failure could be counted for somebody else's try of the message. */
  private static boolean isBound(JsonNode item) {
    return !item.path("leaseId").asString("").isEmpty()
        || item.path("status").asString("completed").equals("completed");
  }
}
