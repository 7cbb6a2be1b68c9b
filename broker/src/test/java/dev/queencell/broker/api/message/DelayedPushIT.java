package dev.queencell.broker.api.message;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.SharedEngine;
import dev.queencell.broker.WireNeighbour;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.SharedService;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests which queues take a delayed message, from a push and from a transaction. */
@Timeout(120)
class DelayedPushIT {
  @RegisterExtension static final SharedService<SharedEngine> BROKER = SharedEngine.OF_JVM;

  private static final String NOW = "{'queue':'q','payload':'now'}";
  private static final String LATER =
      "{'queue':'q','payload':'later','transactionId':'t','delaySeconds':3600}";

  private final ApiFixture api = BROKER.get().api();
  private final WireNeighbour neighbour =
      WireNeighbour.beside(api, "q", "p", PopRequest.QUEUE_MODE);
  private final ApiClient client = api.asNewTenant();

  @AfterEach
  void theNeighbourIsUntouched() {
    neighbour.check(api);
  }

  @Test
  void aMissingQueueTakesItAndBecomesAJobsQueue() {
    assertTrue(transaction(LATER + "," + NOW).get("success").booleanValue());

    assertEquals(
        List.of("now"), client.get("pop/queue/q?batch=9").json().findValuesAsString("data"));
    assertEquals(
        "jobs", client.get("resources/queues/q").json().at("/options/delivery").asString());
  }

  @Test
  void aQueueThatAPopHasMadeSpanRefusesItBeforeItExists() {
    client.pop("q", "");
    var refusal = transaction(NOW + "," + LATER);
    assertEquals("bad_request", refusal.get("reason").asString());
    assertEquals(1, refusal.get("failedIndex").intValue());
    for (var way : List.of("jobs", "name a partition", "timer", "delayedProcessing")) {
      assertTrue(refusal.get("error").asString().contains(way), way);
    }
    assertEquals(404, client.get("resources/queues/q").status());
  }

  @Test
  void aSpanQueueRefusesItAndDeliversTheMessagesAroundIt() {
    client.configure("q", "{\"delivery\":\"span\"}");
    assertEquals(
        List.of("queued", "failed", "queued"),
        push(NOW + "," + LATER + "," + NOW).findValuesAsString("status"));
    assertEquals("bad_request", transaction(LATER).get("reason").asString());
    assertEquals(2, client.pop("q", "").size());
  }

  @ParameterizedTest
  @CsvSource({"span, p", "shared, Default", "ordered, Default"})
  void aNamedPartitionOrAWorkQueueTakesIt(String delivery, String partition) {
    client.configure("q", "{\"delivery\":\"%s\"}".formatted(delivery));
    var item = "{'queue':'q','partition':'%s','payload':1,'delaySeconds':9}".formatted(partition);
    assertEquals("queued", push(item).at("/0/status").asString());
    assertTrue(transaction(item).get("success").booleanValue());
  }

  @Test
  void oneThatIsStoredAlreadyIsADuplicate() {
    client.configure("q", "{\"delivery\":\"shared\"}");
    push(LATER);
    client.configure("q", "{\"delivery\":\"span\"}");

    assertEquals("bad_request", push(LATER.replace("'t'", "'new'")).at("/0/code").asString());
    assertEquals("duplicate", push(LATER).at("/0/status").asString());
    assertEquals("duplicate", transaction(LATER).get("reason").asString());
  }

  private JsonNode push(String items) {
    return client.postOk("push", "{'items':[" + items + "]}");
  }

  private JsonNode transaction(String items) {
    return client.postOk("transaction", "{'operations':[{'type':'push','items':[" + items + "]}]}");
  }
}
