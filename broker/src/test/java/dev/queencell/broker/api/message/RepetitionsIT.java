package dev.queencell.broker.api.message;

import static dev.queencell.testsupport.Message.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a transaction id that occurs twice in a batch, and a transaction that a client sends twice.
 */
class RepetitionsIT extends PopsOverHttp {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theNthAcknowledgementOfAnIdIsForItsNthMessage(boolean leased) {
    client.configure(queue, "{\"dedupWindowSeconds\":0}");
    for (var text : List.of("a", "b", "c", "d")) {
      var push = Json.object();
      push.putArray("items")
          .addObject()
          .put("queue", queue)
          .put("transactionId", "twin")
          .put("payload", text);
      client.post("push", push);
    }
    client.configure(queue, "{\"retryDelay\":0}");
    var got = client.pop(queue, "batch=4").getFirst();
    if (!leased) {
      client.ack(got, "retry");
    }
    var body = Json.object();
    var acks = body.putArray("acknowledgments");
    for (var status : List.of("completed", "completed", "dlq")) {
      acks.addObject()
          .put("transactionId", "twin")
          .put("partitionId", got.partitionId())
          .put("leaseId", leased ? got.leaseId() : null)
          .put("status", status);
    }

    var responses = client.post("ack/batch", body).json();

    assertEquals(List.of("true", "true", "true"), responses.findValuesAsString("success"));
    assertEquals(List.of("false", "false", "true"), responses.findValuesAsString("dlq"));
    var dead = client.get("dlq?queue=" + queue).json().get("messages");
    assertEquals(List.of("c"), dead.findValuesAsString("data"));
    assertEquals(List.of("d"), texts(client.pop(queue, "batch=4")));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTransactionThatIsSentAgainCommitsNothingAndSaysSo(boolean leased) {
    client.push(queue, "p", "1", "2");
    var got = client.pop(queue, "batch=2").getFirst();
    var body = Json.object();
    var operations = body.putArray("operations");
    operations.addObject().put("type", "push").put("queue", "receipts").put("payload", "receipt");
    operations
        .addObject()
        .put("type", "ack")
        .put("transactionId", "1")
        .put("partitionId", got.partitionId())
        .put("leaseId", leased ? got.leaseId() : null);
    assertTrue(client.post("transaction", body).json().get("success").booleanValue());

    var again = client.post("transaction", body).json();

    assertEquals("ack_rejected", again.path("reason").stringValue(""));
    assertEquals(1, again.get("failedIndex").intValue());
    assertTrue(again.get("error").stringValue().contains("already committed"), again.toString());
    assertEquals(List.of("receipt"), texts(client.pop("receipts", "batch=5")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"./in/a.csv", "..", "a\\..\\b", "line\r\n"})
  void anIdThatIsNoPathIsStoredOnceAndAcknowledged(String id) {
    client.push(queue, "p", id);
    assertEquals("duplicate", client.push(queue, "p", id).get(0).get("status").stringValue());
    var got = client.pop(queue, "batch=2");
    assertEquals(List.of(id), texts(got));
    assertTrue(client.ack(got.getFirst(), "completed").get("success").booleanValue());
  }
}
