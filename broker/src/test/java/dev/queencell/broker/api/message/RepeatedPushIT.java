package dev.queencell.broker.api.message;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.queencell.api.route.Repeat;
import dev.queencell.broker.StateCase;
import dev.queencell.broker.StateFixture;
import dev.queencell.broker.api.http.OwnerForward;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.storage.Slice;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Message;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests retries of a push with a proxy's request id, in each order in which they can arrive. */
@Timeout(120)
class RepeatedPushIT extends StateCase {

  private static final String FIRST = "";
  private static final String AGAIN = "?again=true";
  private static final String PLAIN = "{'queue':'q','payload':'plain'}";
  private static final String WITH_ID = "{'queue':'q','transactionId':'t','payload':'with id'}";

  private ApiClient wire = cell.api.asNewTenant();
  private UUID name = UUID.randomUUID();

  @ParameterizedTest
  @ValueSource(ints = {0, 3600})
  void aRepeatStoresNothingAndGetsTheFirstResponse(int dedupSeconds) {
    wire.configure("q", "{\"dedupWindowSeconds\":" + dedupSeconds + "}");
    var first = push(FIRST, PLAIN, WITH_ID, WITH_ID);
    assertEquals("queued queued duplicate", statuses(first));

    assertEquals(first, push(AGAIN, PLAIN, WITH_ID, WITH_ID));
    assertEquals(List.of("plain", "with id"), stored());
  }

  @Test
  void theMessageOfAnotherPushStaysADuplicate() {
    var first = push(FIRST, PLAIN, WITH_ID);
    name = UUID.randomUUID();

    var other = push(AGAIN, PLAIN, WITH_ID);

    assertEquals("queued duplicate", statuses(other));
    assertNotEquals(first.at("/0/message_id"), other.at("/0/message_id"));
    assertEquals(List.of("plain", "with id", "plain"), stored());
  }

  @ParameterizedTest
  @ValueSource(strings = {PLAIN, WITH_ID})
  void aFirstTryThatComesAfterItsRepeatIsDroppedAlsoFromASpool(String item) {
    wire.configure("q", "{\"dedupWindowSeconds\":0}");
    assertEquals("queued", statuses(push(AGAIN, item)));

    assertEquals("failed", statuses(push(FIRST, item)));
    assertEquals(PushOutcome.Status.DUPLICATE, replay(item.equals(PLAIN) ? null : "t"));
    assertEquals(1, stored().size());
  }

  @Test
  void theNextOwnerFindsTheRepeatOfASpooledFirstTry() {
    var repeat = push(AGAIN, PLAIN).get(0);
    assertEquals(repeat.get("message_id"), repeat.get("transaction_id"));

    cell.close();
    cell = new StateFixture(DATABASE);
    wire = cell.api.as(wire.tenant());

    assertEquals(PushOutcome.Status.DUPLICATE, replay(null));
    assertEquals(List.of("plain"), stored());
  }

  @Test
  void aRepeatedTransactionCommitsOnceAndGetsTheFirstResponse() {
    wire.push("in", "p", "job");
    var job = wire.pop("in", "").getFirst().json();
    var ack =
        "{'type':'ack','transactionId':%s,'partitionId':%s}"
            .formatted(job.get("transactionId"), job.get("partitionId"));
    var body = "{'operations':[%s,%s]}".formatted(ack, pushes(PLAIN, WITH_ID, WITH_ID));

    var first = transaction("", body).json();
    var repeat = transaction(Repeat.AGAIN, body).json();

    assertEquals("true true true true", StateFixture.each(first.get("results"), "success"));
    assertEquals(first.get("results"), repeat.get("results"));
    assertEquals(List.of("plain", "with id"), stored());
  }

  @Test
  void aTransactionWithKeysIsRepeatedUnlessItHasCommitted() {
    var put = StateFixture.put("k", "1", "");
    var body = "{'operations':[%s],'kv':[%s]}".formatted(pushes(PLAIN), put);

    assertEquals(2, transaction(Repeat.AGAIN, body).json().get("results").size());

    assertEquals(503, transaction("", body).status(), "the first try comes late");
    assertEquals("in_doubt", transaction(Repeat.AGAIN, body).json().path("code").asString());
    assertEquals(List.of("plain"), stored());
    name = UUID.randomUUID();
    var keysAlone = transaction(Repeat.AGAIN, "{'operations':[],'kv':[%s]}".formatted(put));
    assertEquals("in_doubt", keysAlone.json().path("code").asString());
  }

  @Test
  void aRepeatKnowsOfALeftOutDuplicateOnlyThroughAnotherMessage() {
    push(FIRST, WITH_ID);
    name = UUID.randomUUID();
    var skipped = WITH_ID.replace("}", ",'skipDuplicate':true}");
    var body = "{'operations':[%s]}".formatted(pushes(skipped, PLAIN));

    var first = transaction("", body).json();
    assertEquals(first.get("results"), transaction(Repeat.AGAIN, body).json().get("results"));
    assertEquals(List.of("with id", "plain"), stored());

    name = UUID.randomUUID();
    var alone = transaction(Repeat.AGAIN, "{'operations':[%s]}".formatted(pushes(skipped)));
    assertEquals("in_doubt", alone.json().path("code").asString());
  }

  private static String pushes(String... items) {
    return "{'type':'push','items':" + List.of(items) + "}";
  }

  /** Stores the first item as the broker does that has spooled the first try. */
  private PushOutcome.Status replay(String transactionId) {
    var key = transactionId == null ? null : Slice.utf8(transactionId);
    var item = new PushItem("q", "Default", key, null, Slice.utf8("1"));
    var spooled = item.withId(PushTag.of(name, false).agreedId());
    return cell.engine.push(wire.tenant(), List.of(spooled)).getFirst().status();
  }

  private JsonNode push(String query, String... items) {
    var response = post("push" + query, "", "{'items':" + List.of(items) + "}");
    assertEquals(201, response.status(), response.body());
    return response.json();
  }

  private ApiResponse transaction(String afterName, String body) {
    return post("transaction", afterName, body);
  }

  private ApiResponse post(String path, String afterName, String body) {
    return wire.with(OwnerForward.LEASE_HEADER, name + afterName).post(path, body);
  }

  private static String statuses(JsonNode response) {
    return StateFixture.each(response, "status");
  }

  private List<String> stored() {
    return Message.texts(wire.pop("q", "batch=10"));
  }
}
