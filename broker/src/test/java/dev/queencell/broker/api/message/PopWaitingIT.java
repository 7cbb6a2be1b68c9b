package dev.queencell.broker.api.message;

import static dev.queencell.testsupport.Message.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the settings that delay a pop's messages: the wait for a full batch, delivery delays and
 * buffering windows.
 */
class PopWaitingIT extends PopsOverHttp {
  @Test
  void aFillWaitGathersABatch() throws Exception {
    client.configure(queue, "{\"minPopWaitTime\":60000}");
    var got = new ArrayList<Message>();
    var waiting =
        Thread.ofVirtual()
            .start(() -> got.addAll(client.pop(queue, GROUP + "&batch=3&wait=true&timeout=60000")));
    Await.until("the pop is parked", () -> engine.stats().parkedConsumers() > 0);
    client.push(queue, "p", "1");
    client.push(queue, "p", "2");
    assertEquals(1, engine.stats().parkedConsumers());
    client.push(queue, "p", "3");
    waiting.join();
    assertEquals(List.of("1", "2", "3"), texts(got));
  }

  @Test
  void aFillWaitEndsByItselfAndBeforeTheCallersTimeout() {
    client.configure(queue, "{\"minPopWaitTime\":200}");
    client.push(queue, "p", "1");
    assertEquals(
        List.of("1"), texts(client.pop(queue, GROUP + "&batch=3&wait=true&timeout=60000")));
    client.configure(queue, "{\"minPopWaitTime\":60000}");
    client.push(queue, "q", "2");
    assertEquals(List.of("2"), texts(client.pop(queue, GROUP + "&batch=3&wait=true&timeout=500")));
    client.push(queue, "r", "3");
    // A pop that does not wait is not held.
    assertEquals(List.of("3"), texts(client.pop(queue, GROUP + "&batch=3")));
  }

  @Test
  void aDelayHidesAndLoweringItShowsToAParkedPop() throws Exception {
    client.configure(queue, "{\"delayedProcessing\":3600}");
    client.push(queue, "p", "1");
    assertEquals(List.of(), client.pop(queue, GROUP));
    var got = new ArrayList<Message>();
    var waiting =
        Thread.ofVirtual()
            .start(() -> got.addAll(client.pop(queue, GROUP + "&wait=true&timeout=60000")));
    Await.until("the pop is parked", () -> engine.stats().parkedConsumers() > 0);
    client.configure(queue, "{\"delayedProcessing\":0}");
    waiting.join();
    assertEquals(List.of("1"), texts(got));
  }

  @Test
  void aDelayedMessageComesToAParkedPopByItself() {
    client.configure(queue, "{\"delayedProcessing\":600}");
    client.push(queue, "p", "1");
    assertEquals(List.of("1"), popAfterTenMinutes());
  }

  @Test
  void aWindowGathersUntilAHundredMessagesHaveCome() {
    client.configure(queue, "{\"windowBuffer\":3600}");
    client.push(queue, "p", "first");
    assertEquals(List.of(), client.pop(queue, GROUP));
    var texts = new String[98];
    java.util.Arrays.setAll(texts, i -> "t" + i);
    client.push(queue, "p", texts);
    assertEquals(List.of(), client.pop(queue, GROUP));
    client.push(queue, "p", "hundredth");
    assertEquals(100, client.pop(queue, GROUP).size());
  }

  @Test
  void aWindowEndsThoughItsPartitionIsWrittenAllTheTime() {
    client.configure(queue, "{\"windowBuffer\":1}");
    client.push(queue, "p", "first");
    int[] pushes = {0};
    var got =
        Await.value(
            "the window's end",
            () -> {
              if (pushes[0] < 90) {
                client.push(queue, "p", "t" + pushes[0]++);
              }
              return client.pop(queue, GROUP);
            },
            messages -> !messages.isEmpty());
    assertEquals("first", got.getFirst().text());
  }

  @Test
  void aPartitionWaitsForItsDelayedHead() {
    var body = Json.object();
    var items = body.putArray("items");
    items.addObject().put("queue", queue).put("payload", "now");
    items.addObject().put("queue", queue).put("payload", "later").put("delaySeconds", 600);
    items.addObject().put("queue", queue).put("payload", "behind");
    items.forEach(item -> item.asObject().put("partition", "p"));
    assertEquals(201, client.post("push", body).status());
    var now = popResponse(GROUP + "&batch=10");
    assertEquals(List.of("now"), data(now));
    ackAs(now.get("messages").get(0), "completed");
    assertEquals(List.of("later", "behind"), popAfterTenMinutes());
    items.addObject().put("queue", queue).put("payload", 1).put("delaySeconds", -1);
    assertEquals(400, client.post("push", body).status());
  }
}
