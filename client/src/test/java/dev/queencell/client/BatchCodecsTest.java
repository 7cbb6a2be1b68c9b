package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.queencell.client.ScriptedServer.Reply;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** Tests that the values in a batch are written by the codecs of the client that sends it. */
class BatchCodecsTest {
  record Order(int orderId) {}

  private static final JsonMapper SNAKE_CASE =
      JsonMapper.builder().propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE).build();

  private static final List<NewMessage> MESSAGES =
      List.of(
          NewMessage.of("q", new Order(1)),
          NewMessage.of("q", "text"),
          NewMessage.of("q", new Order(2)).transactionId("two"));

  @Test
  void aPushAndATransactionHaveThePayloadsOfTheirClientAlsoWhenSentAgain() {
    var push = new PushBatch();
    var transaction = new TransactionBatch();
    MESSAGES.forEach(push::add);
    MESSAGES.forEach(transaction::push);
    try (var server = new ScriptedServer(_ -> Reply.json(403, "{}"));
        var transport = new QueenTransport(server.url())) {
      var client =
          transport.client(Caller.ANONYMOUS).withCodecs(type -> Codec.json(SNAKE_CASE, type));
      List<Runnable> calls =
          List.of(
              () -> client.push(push),
              () -> client.push(push),
              () -> client.transaction(transaction, new Riders()),
              () -> client.transaction(transaction));
      for (var call : calls) {
        assertThrows(QueenStatusException.class, call::run);
        var body = SNAKE_CASE.readTree(server.seen().getLast().body());
        assertEquals(
            "[{\"order_id\":1}, \"text\", {\"order_id\":2}]",
            body.findValues("payload").toString());
      }
    }
  }
}
