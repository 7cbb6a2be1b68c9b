package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests the client's features that need no connection, such as recorded messages for testing
 * handlers.
 */
class WithoutBrokerTest {
  record Order(int number) {}

  @Test
  void aRecordedMessageReadsAsItsHandlerWouldGetIt() {
    var orders = Codec.json(Order.class);
    var sender = new RecordingSender();
    var order = NewMessage.of("orders", orders, new Order(7)).header("type", "paid");
    sender.send(NewMessage.of("mails", "other"));
    var receipt = sender.send(order.delay(Duration.ofDays(1)), Duration.ofSeconds(1));
    var got = sender.sent("orders", orders).getFirst();
    assertEquals(
        List.of(new Order(7), "Default", Map.of("type", "paid"), receipt.transactionId()),
        List.of(got.payload(), got.partition(), got.headers(), got.transactionId()));
    assertEquals(3, Message.of(order, orders, 3).popped().deliveryAttempt());
    assertTrue(Message.of(order, orders, 3, true).lastAttempt());
  }

  @Test
  void aRecordingSenderDeduplicatesInEachPartitionAndRecordsFollowUps() {
    var sender = new RecordingSender();
    var order = NewMessage.of("orders", new Order(7)).transactionId("order-7");
    var receipts = sender.sendAll(List.of(order, order, order.partition("ann")));
    assertEquals(
        List.of(PushStatus.QUEUED, PushStatus.DUPLICATE, PushStatus.QUEUED),
        receipts.stream().map(Receipt::status).toList());
    for (var job : sender.sent("orders", Order.class)) {
      job.complete(NewMessage.of("mails", job.partition()));
    }
    assertEquals(
        List.of("Default", "ann"),
        sender.sent("mails", String.class).stream().map(Message::payload).toList());
  }

  @Test
  void aMissingOrMalformedVariableIsNamed() {
    Map.of(
            Map.of("QUEEN_KEY", "k"),
            "QUEEN_URL is not set",
            Map.of("QUEEN_URL", "http://127.0.0.1:1", "QUEEN_KEY", " "),
            "QUEEN_KEY is not set",
            Map.of("QUEEN_URL", "cell", "QUEEN_KEY", "k"),
            "QUEEN_URL: 'cell' is not a base URL")
        .forEach((environment, text) -> {
          var refusal =
              assertThrows(
                  IllegalStateException.class, () -> QueenClient.fromEnvironment(environment));
          assertTrue(refusal.getMessage().contains(text), refusal::getMessage);
        });
  }

  @Test
  void pastedValuesAreCleaned() {
    assertEquals("qk_1", Caller.withApiKey(" \"Bearer qk_1\"\r\n").apiKey());
    for (var url :
        List.of(
            "http://console\n", "'http://console/api/v1/'", "http://console/console/#/queues")) {
      assertEquals(URI.create("http://console"), QueenTransport.baseUrl(url));
    }
  }
}
