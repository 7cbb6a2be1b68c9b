package dev.queencell.broker.features.browse;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.SharedEngine;
import dev.queencell.broker.WireNeighbour;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.SharedService;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests searching message payloads over HTTP with the parameter {@code contains}. */
@Timeout(120)
class PayloadSearchIT {
  @RegisterExtension static final SharedService<SharedEngine> BROKER = SharedEngine.OF_JVM;

  private final ApiFixture api = BROKER.get().api();

  private final WireNeighbour neighbour =
      WireNeighbour.beside(api, "q", "p", PopRequest.QUEUE_MODE);
  private final ApiClient client = api.asNewTenant();

  @AfterEach
  void theNeighbourIsUntouched() {
    neighbour.check(api);
  }

  @Test
  void aSearchWorksWithPagesAndOtherFilters() {
    client.push("q", "p", "red 1", "green", "red 2", "Red");
    client.push("q", "p", "red 3");
    client.pop("q", "batch=1&autoAck=true");
    assertEquals(List.of("red 3", "red 2", "red 1"), found("red"));
    assertEquals(List.of("red 2"), found("red&offset=1&limit=1"));
    assertEquals(List.of("red 1"), found("red&status=completed"));
    assertEquals(List.of(), found("neighbour"));
  }

  @Test
  void aTextIsFoundAsItWasSentAndWithoutItsEscapes() {
    push("escaped", "{\"city\":\"M\\u00fcnchen\",\"n\":7}");
    push("plain", "\"München\"");
    assertEquals(List.of("plain", "escaped"), found("M%C3%BCnchen"));
    assertEquals(List.of("escaped"), found("%22n%22:7"));
  }

  @Test
  void whiteSpaceBesidePunctuationMakesNoDifference() {
    push("python", "{\"city\": \"M\\u00fcnchen\", \"n\": [7, 8], \"say\": \"a b\\n\\\\u0041\"}");
    push("compact", "{\"city\":\"München\",\"n\":[7,8]}");
    assertEquals(List.of("compact", "python"), found("nchen%22,%22n%22:%5B7,8"));
    assertEquals(List.of("compact", "python"), found("%22city%22+:+%22M%C3%BCnchen"));
    assertEquals(List.of("python"), found("a+b%0A%5Cu0041"));
    assertEquals(List.of(), found("ab"));
    assertEquals(List.of(), found("8,7"));
  }

  @Test
  void aPastedIdFindsAMessageByEitherOfItsIds() {
    List.of("a", "b ", "c").forEach(id -> push(id, "1"));
    var messageId = client.get("messages?transactionId=c").json().at("/messages/0/id").asString();
    Map.of("id=a+", "a", "id=b+", "b ", "id=+" + messageId, "c")
        .forEach((query, id) ->
            assertEquals(
                List.of(id),
                client.get("messages?" + query).json().findValuesAsString("transactionId")));
    assertEquals(0, client.get("messages?transactionId=a+").json().get("messages").size());
    assertEquals(400, client.get("messages?transactionId=a&id=a").status());
  }

  @Test
  void aSearchEndsAtItsBoundsAndSaysSo() {
    client.push("q", "p", "needle");
    for (int i = 0; i < 70; i++) {
      push("hay " + i, "\"" + "x".repeat(1_000_000) + "\"");
    }
    var page = client.get("messages?contains=needle").json();
    assertEquals(0, page.get("messages").size());
    assertFalse(page.get("complete").booleanValue());
    assertEquals(List.of("needle"), found("needle&after=" + page.get("next").stringValue()));
    assertEquals(400, client.get("messages?contains=" + "x".repeat(257)).status());
  }

  private void push(String id, String payload) {
    var body =
        "{\"items\":[{\"queue\":\"q\",\"transactionId\":\"%s\",\"payload\":%s}]}"
            .formatted(id, payload);
    assertEquals(201, client.post("push", body).status());
  }

  private List<String> found(String query) {
    var page = client.get("messages?contains=" + query).json();
    assertTrue(page.get("complete").booleanValue());
    return page.findValuesAsString("transactionId");
  }
}
