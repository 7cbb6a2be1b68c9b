package dev.queencell.broker.api.message;

import static dev.queencell.testsupport.Message.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how configured queue options affect pushes and pops. */
class QueueEffectsIT extends PopsOverHttp {
  @Test
  void aMessageBeyondItsTtlIsSkippedForGood() {
    var configured = client.configure(queue, "{\"leaseTime\":5}");
    assertEquals(0, configured.get("options").get("ttl").intValue());
    client.configure(queue, "{\"ttl\":1}");
    client.push(queue, "p", "old");
    client.push(queue, "p", "older");
    skip(2);
    assertEquals(List.of(), client.pop(queue, GROUP));
    client.configure(queue, "{\"ttl\":3000}");
    client.push(queue, "p", "young");
    assertEquals(List.of("young"), texts(client.pop(queue, GROUP)));
    configured = client.configure(queue, "{\"ttl\":null}");
    assertEquals(0, configured.get("options").get("ttl").intValue());
    assertEquals(List.of(), client.pop(queue, GROUP));
    assertEquals(List.of("old", "older", "young"), texts(client.pop(queue, "batch=10")));
  }

  @Test
  void aFailedPartitionRestsForItsRetryDelay() {
    client.configure(queue, "{\"retryDelay\":0}");
    client.push(queue, "p", "1");
    ackAs(popResponse(GROUP).get("messages").get(0), "failed");
    assertEquals(List.of("1"), data(popResponse(GROUP + "&leaseSeconds=1")));
    client.configure(queue, "{\"retryDelay\":600000}");
    skip(1);
    var got = awaitOne(GROUP);
    ackAs(got.json(), "retry");
    assertEquals(List.of("1"), popAfterTenMinutes());
  }

  @Test
  void aFullQueueRefusesByItemUntilSomethingWasCompleted() {
    client.configure(queue, "{\"maxSize\":3}");
    var results = client.push(queue, "p", "1", "2", "3", "4");
    assertEquals("queued", results.get(2).get("status").stringValue());
    assertEquals("failed", results.get(3).get("status").stringValue());
    assertEquals("queue is full", results.get(3).get("error").stringValue());
    assertEquals("duplicate", client.push(queue, "p", "1").get(0).get("status").stringValue());
    assertEquals("failed", client.push(queue, "q", "5").get(0).get("status").stringValue());
    var got = client.pop(queue, "batch=2");
    client.ack(got.getLast(), "completed");
    Await.until(
        "room for one more",
        () -> client.push(queue, "p", "6").get(0).get("status").stringValue().equals("queued"));
  }

  @Test
  void aFullQueueWithBackPressureRespondsWithTooManyRequests() {
    var configured = client.configure(queue, "{\"maxSize\":1,\"backPressure\":true}");
    assertTrue(configured.get("options").get("backPressure").booleanValue());
    client.push(queue, "p", "1");
    var body = Json.object();
    body.putArray("items").addObject().put("queue", queue).put("payload", 1);
    var refused = client.post("push", body);
    assertEquals(429, refused.status());
    assertEquals("1", refused.header("Retry-After"));
    assertEquals("queue_full", refused.json().get("code").stringValue());
    // If another item is accepted, each item gets its own result.
    ((tools.jackson.databind.node.ArrayNode) body.get("items"))
        .addObject()
        .put("queue", queue + "-other")
        .put("payload", 1);
    var mixed = client.post("push", body);
    assertEquals(201, mixed.status());
    assertEquals("queue_full", mixed.json().get(0).get("code").stringValue());
  }

  @Test
  void aDiscoveryPopTakesTheHigherPriorityFirst() {
    for (var name : List.of("low", "high", "middle")) {
      client.push(queue + "-" + name, "p", name);
    }
    client.configure(queue + "-high", "{\"priority\":9,\"namespace\":\"ranked\"}");
    client.configure(queue + "-middle", "{\"priority\":5,\"namespace\":\"ranked\"}");
    client.configure(queue + "-low", "{\"priority\":-1,\"namespace\":\"ranked\"}");
    var seen = new ArrayList<String>();
    for (int i = 0; i < 3; i++) {
      seen.addAll(texts(client.popPath("pop?namespace=ranked&batch=1")));
    }
    assertEquals(List.of("high", "middle", "low"), seen);
  }

  @Test
  void attemptsCountWhatBeganAtTheSameOffset() {
    client.push(queue, "p", "1", "2");
    assertEquals(
        1,
        popResponse(GROUP + "&batch=1").get("messages").get(0).get("deliveryAttempt").intValue());
    client.get("pop/queue/" + queue + "?" + GROUP);
    var other = "consumerGroup=h&subscriptionMode=all&batch=2&leaseSeconds=1";
    assertEquals(1, popResponse(other).get("messages").get(0).get("deliveryAttempt").intValue());
    skip(1);
    var again = awaitOne(other);
    assertEquals(2, again.attempt());
    var automatic = popResponse("consumerGroup=i&subscriptionMode=all&autoAck=true");
    assertEquals(1, automatic.get("messages").get(0).get("deliveryAttempt").intValue());
    assertEquals("", automatic.get("leaseId").stringValue());
  }

  @Test
  void leasesMayBeRelaxedAndNothingElse() {
    var configured = client.configure(queue, "{\"leaseDurability\":\"relaxed\"}");
    assertEquals("relaxed", configured.get("options").get("leaseDurability").stringValue());
    client.push(queue, "p", "1");
    var got = popResponse(GROUP).get("messages").get(0);
    assertEquals(List.of(), client.pop(queue, GROUP));
    assertTrue(ackAs(got, "completed").get("leaseReleased").booleanValue());
    var wrong = Json.object().put("queue", queue).put("leaseDurability", "loose");
    var refused = client.post("configure", wrong);
    assertEquals(400, refused.status());
    assertTrue(refused.json().get("error").stringValue().contains("leaseDurability"));
    configured = client.configure(queue, "{\"leaseDurability\":null}");
    assertNull(configured.get("options").get("leaseDurability"));
    assertNotEquals(0, configured.get("options").size());
  }
}
