package dev.queencell.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.http.OwnerForward;
import dev.queencell.broker.store.Slice;
import dev.queencell.testsupport.TestDatabase;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** The tries of a push that a proxy has named, in the orders in which they may reach a broker. */
@Timeout(120)
class RepeatedPushIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final String FIRST = "";
  private static final String AGAIN = "?again=true";
  private static final String PLAIN = "{'queue':'q','payload':'plain'}";
  private static final String WITH_ID = "{'queue':'q','transactionId':'t','payload':'with id'}";
  private static StateFixture cell;

  private final WireClient wire = new WireClient(cell.api, UUID.randomUUID());
  private UUID name = UUID.randomUUID();

  @BeforeAll
  static void open() {
    cell = new StateFixture(DATABASE);
  }

  @AfterAll
  static void close() {
    cell.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3600})
  void aRepeatStoresNothingAndGetsTheFirstAnswer(int dedupSeconds) {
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

  @Test
  void aFirstTryThatComesAfterItsRepeatIsDroppedAlsoFromASpool() {
    assertEquals("queued", statuses(push(AGAIN, PLAIN)));

    assertEquals("failed", statuses(push(FIRST, PLAIN)));
    var id = new IdMint().next(1_000, PushTag.of(name, 0, null));
    var spooled =
        new PushItem(
            "q",
            "Default",
            Slice.utf8(id.toString()),
            null,
            Slice.utf8("1"),
            id,
            0,
            null,
            false,
            null);
    var replayed = cell.engine.push(wire.tenant(), List.of(spooled));

    assertEquals(PushOutcome.Status.DUPLICATE, replayed.getFirst().status());
    assertEquals(List.of("plain"), stored());
  }

  private JsonNode push(String query, String... items) {
    var body = "{'items':" + List.of(items) + "}";
    var answer =
        cell.api.send(
            cell.api
                .request("/api/v1/push" + query)
                .header("x-queen-tenant", wire.tenant().toString())
                .header(OwnerForward.LEASE_HEADER, name.toString())
                .POST(BodyPublishers.ofString(body.replace('\'', '"'))));
    assertEquals(201, answer.status(), answer.body());
    return answer.json();
  }

  private static String statuses(JsonNode answer) {
    return DocumentedClient.each(answer, "status");
  }

  private List<String> stored() {
    return WireClient.texts(wire.pop("q", "batch=10"));
  }
}
