package dev.queencell.broker.features.browse;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.BrokerCase;
import dev.queencell.broker.WireNeighbour;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests listing and searching messages over more partitions than are merged at once, most of them
 * paged out of memory.
 */
@Timeout(240)
class ManyPartitionsIT extends BrokerCase {

  private static final List<String> ORDERS =
      IntStream.range(0, 2_300).mapToObj(n -> "order-" + n).toList();

  private static ApiClient client;

  private final WireNeighbour neighbour =
      WireNeighbour.beside(api, "q", "order-1", PopRequest.QUEUE_MODE);

  @BeforeAll
  static void handleOrders() {

    client = api.asNewTenant();
    api.asNewTenant().push("q", "order-999", "old");
    client.push("q", "order-999", "old");
    client.push("q", "packed", "packed", "x".repeat(250), "y".repeat(250));
    client.push("returns", "p", "returned");
    var push = Json.object();
    var items = push.putArray("items");
    ORDERS.forEach(
        name -> items.addObject().put("queue", "q").put("partition", name).put("payload", name));
    assertEquals(201, client.post("push", push).status());
    Await.until(
        "the orders are completed and paged out",
        () ->
            client.pop("q", "batch=1000&partitions=1000&autoAck=true").isEmpty()
                && engine.queue(client.tenant(), "q", null).orElseThrow().partitions().size()
                    <= 1_000);
  }

  @AfterEach
  void theNeighbourIsUntouched() {
    neighbour.check(api);
  }

  private static List<String> all(String query, Runnable betweenPages) {
    var texts = new ArrayList<String>();
    for (var after = ""; after != null; betweenPages.run()) {
      var response = client.get("messages?" + query + "&after=" + after);
      assertEquals(200, response.status(), response::body);
      texts.addAll(response.json().findValuesAsString("payload"));
      after = response.json().get("next").stringValue(null);
    }
    return texts;
  }

  private static void assertFinds(String text, String query) {
    long before = engine.shares().sessions.turns();
    assertEquals(List.of(text), all(query, () -> {}));
    long reads = engine.shares().sessions.turns() - before;
    assertTrue(reads < 60, reads + " reads");
  }

  @Test
  void anOldMessageIsFoundWithFewReads() {
    var minted = client.get("messages?partition=order-5").json().at("/messages/0");
    var at = minted.get("createdAt").stringValue();
    assertFinds(
        "order-5",
        "transactionId=%s&from=%s&to=%s"
            .formatted(minted.get("transactionId").stringValue(), at, at));
    assertFinds("old", "queue=q&transactionId=old");
    assertFinds("packed", "transactionId=packed");
    assertFinds("returned", "contains=returned");
  }

  @Test
  void pagesListEveryMessageOnceWhileOldPartitionsAreWritten() {
    var returning = ORDERS.listIterator(10);
    var listed = all("limit=700", () -> client.push("q", returning.next(), "later"));

    assertEquals(ORDERS.reversed().subList(0, 900), listed.subList(0, 900));
    var others = Stream.of("old", "packed", "x".repeat(250), "y".repeat(250), "returned");
    assertEquals(
        Stream.concat(ORDERS.stream(), others).sorted().toList(),
        listed.stream().sorted().toList());
  }
}
