package dev.queencell.broker.api.message;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests a pop's parameters for conflation and for the number of partitions. */
class PopOptionsIT extends PopsOverHttp {
  // Conflation.

  @Test
  void aConflatingGroupGetsTheNewestOfEachPartitionAndRetiresTheRest() {
    client.push(queue, "a", "a1", "a2", "a3");
    client.push(queue, "b", "b1");
    var response = popResponse(GROUP + "&conflation=true");
    assertEquals(List.of("a3", "b1"), data(response).stream().sorted().toList());
    assertTrue(response.get("conflation").booleanValue());
    assertFalse(response.has("conflationConflict"));
    assertEquals(2, response.get("partitionsClaimed").intValue());
    for (var message : response.get("messages")) {
      var ack = ackAs(message, "completed");
      assertTrue(ack.get("leaseReleased").booleanValue(), ack.toString());
      boolean longer = message.get("data").stringValue().equals("a3");
      assertEquals(longer ? 2 : 0, ack.get("conflated").intValue());
    }
    var empty = client.get("pop/queue/" + queue + "?" + GROUP + "&conflation=true");
    assertEquals(200, empty.status());
    assertTrue(empty.json().get("conflation").booleanValue());
    assertEquals(0, empty.json().get("messages").size());
  }

  @Test
  void whatIsPushedWhileTheNewestIsLeasedIsTheNextNewest() {
    client.configure(queue, "{\"retryDelay\":0}");
    client.push(queue, "a", "1", "2");
    var leased = popResponse(GROUP + "&conflation=true").get("messages").get(0);
    client.push(queue, "a", "3", "4");
    assertEquals(0, popResponse(GROUP + "&conflation=true").get("messages").size());
    assertEquals(1, ackAs(leased, "completed").get("conflated").intValue());
    var next = popResponse(GROUP + "&conflation=true").get("messages").get(0);
    assertEquals("4", next.get("data").stringValue());
    // A failure takes the usual way, and says nothing of conflation.
    var failed = ackAs(next, "failed");
    assertFalse(failed.has("conflated"));
    assertTrue(failed.get("leaseReleased").booleanValue());
    var again = popResponse(GROUP + "&conflation=true").get("messages").get(0);
    assertEquals("4", again.get("data").stringValue());
    assertEquals(2, again.get("deliveryAttempt").intValue());
  }

  @Test
  void theStoredPolicyWinsAndTheConflictIsSaid() {
    client.push(queue, "a", "1", "2");
    assertEquals(List.of("1", "2"), data(popResponse(GROUP)));
    var conflict = client.get("pop/queue/" + queue + "?" + GROUP + "&conflation=true");
    assertEquals(200, conflict.status());
    assertFalse(conflict.json().has("conflation"));
    assertTrue(conflict.json().get("conflationConflict").booleanValue());
    var other = "consumerGroup=other&subscriptionMode=all";
    assertEquals(List.of("2"), data(popResponse(other + "&conflation=true")));
    client.push(queue, "b", "3", "4");
    var plain = popResponse(other);
    assertEquals(List.of("4"), data(plain));
    assertTrue(plain.get("conflation").booleanValue());
    assertTrue(plain.get("conflationConflict").booleanValue());
    var listed = client.get("consumer-groups/other").json().get(queue);
    assertTrue(listed.get("conflation").booleanValue());
  }

  @Test
  void conflationIsWideAndOfAtMostSixtyFourMessages() {
    for (int i = 0; i < 80; i++) {
      client.push(queue, "p" + i, "x", "y");
    }
    assertEquals(64, popResponse(GROUP + "&conflation=true&batch=1000").get("messages").size());
    assertEquals(3, popResponse(GROUP + "&conflation=true&partitions=3").get("messages").size());
    var pinned =
        client.get("pop/queue/%s/partition/p79?consumerGroup=pin&conflation=true".formatted(queue));
    assertEquals(200, pinned.status());
    assertTrue(pinned.json().get("conflation").booleanValue());
  }

  @Test
  void conflationNeedsAGroupAndAnAcknowledgement() {
    assertEquals(400, client.get("pop/queue/" + queue + "?conflation=true").status());
    assertEquals(
        400,
        client.get("pop/queue/" + queue + "?" + GROUP + "&conflation=true&autoAck=true").status());
  }

  // Width.

  @Test
  void aBatchIsSharedByAsManyPartitionsAsAreAskedFor() {
    for (var partition : List.of("a", "b", "c")) {
      client.push(queue, partition, "1", "2", "3");
    }
    var one = popResponse(GROUP + "&batch=7");
    assertEquals(3, one.get("messages").size());
    assertEquals(1, one.get("partitionsClaimed").intValue());
    var two = popResponse("consumerGroup=h&subscriptionMode=all&batch=7&partitions=2");
    assertEquals(6, two.get("messages").size());
    var all = popResponse("consumerGroup=i&subscriptionMode=all&batch=7&partitions=0");
    assertEquals(7, all.get("messages").size());
    assertEquals(3, all.get("partitionsClaimed").intValue());
    var leases = new java.util.HashSet<String>();
    all.get("messages").forEach(message -> leases.add(message.get("leaseId").stringValue()));
    assertEquals(1, leases.size());
  }
}
