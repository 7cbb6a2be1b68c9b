package dev.queencell.client;

import dev.queencell.client.internal.json.Json;

/**
 * The result of a transaction.
 *
 * @param committed false when everything was rolled back
 * @param reason the code of a rollback, such as {@code duplicate} or {@code ack_rejected}; empty
 *     otherwise
 * @param error the description of a rollback
 */
public record TransactionResult(boolean committed, String reason, String error) {
  static TransactionResult parse(byte[] body) {
    var node = Json.tree(body);
    if (!node.path("success").isBoolean()) {
      throw Json.malformed("expected a boolean under success");
    }
    return new TransactionResult(
        node.path("success").asBoolean(false),
        node.path("reason").asString(""),
        node.path("error").asString(""));
  }
}
