package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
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

  @Test
  void aLongJobIsLoggedOnce() throws Exception {
    var own = new CompletableFuture<TimedHandler>();
    try (var log = new LibraryLog()) {
      Consumption.Handler job =
          _ -> {
            own.get().logLongCalls(3_600);
            assertEquals(0, log.count("without a time limit"));
            own.get().logLongCalls(0);
            own.get().logLongCalls(0);
          };
      own.complete(new TimedHandler(job, null, Thread::new));
      own.get().handle(List.of(Message.of(NewMessage.of("q", "a"), Codec.TEXT, 1).popped()));
      assertEquals(1, log.count("without a time limit"));
    }
  }
}
