package dev.queencell.broker.features.kv;

import static dev.queencell.broker.ApiFixture.meanwhile;
import static dev.queencell.broker.StateFixture.each;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.OpenApi;
import dev.queencell.broker.SharedEngine;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.SharedService;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests the API for locks and semaphores. A second tenant uses the same names. */
@Timeout(180)
class LocksIT {
  @RegisterExtension static final SharedService<SharedEngine> BROKER = SharedEngine.OF_JVM;

  private static final String HOUR = ",'ttlSeconds':3600";

  private final ApiFixture api = BROKER.get().api();

  private final ApiClient client = OpenApi.checking(api).asNewTenant();
  private final ApiClient neighbour = OpenApi.checking(api).asNewTenant();

  private static JsonNode lock(ApiClient who, String op, String more) {
    return who.postOk("locks", "[{'op':'" + op + "','name':'l'" + more + "}]").at("/results/0");
  }

  private boolean guarded(JsonNode permit) {
    return client
        .postOk("transaction", "{'operations':[],'kv':[" + permit.get("guard") + "]}")
        .get("success")
        .asBoolean();
  }

  @Test
  void manyCallersGetExactlyThePermitsOfASemaphore() {
    lock(neighbour, "acquire", HOUR);
    var callers =
        Stream.generate(() -> meanwhile(() -> lock(client, "acquire", HOUR + ",'limit':3")))
            .limit(12)
            .toList();
    assertEquals(
        3, callers.stream().filter(caller -> caller.join().get("acquired").asBoolean()).count());
    var holders = lock(client, "get", "").get("holders");
    assertEquals("0 1 2", each(holders, "slot"));
    var second = ",'slot':1,'token':" + holders.at("/1/token");
    assertFalse(lock(neighbour, "release", second).get("released").asBoolean());
    assertTrue(lock(client, "release", second).get("released").asBoolean());
    assertEquals(1, lock(client, "acquire", HOUR + ",'limit':3").get("slot").asInt());
  }

  @Test
  void aHolderThatWasReplacedCanDoNothing() {
    var old = lock(client, "acquire", ",'ttlSeconds':1,'owner':'a'");
    var next =
        Await.value(
            "the permit has expired",
            () -> lock(client, "acquire", HOUR + ",'owner':'b'"),
            result -> result.get("acquired").asBoolean());
    assertTrue(next.get("token").asLong() > old.get("token").asLong());
    for (var op : List.of("renew", "release")) {
      assertEquals(
          "lost",
          lock(client, op, HOUR + ",'owner':'a','token':" + old.get("token"))
              .get("reason")
              .asString());
    }
    assertFalse(guarded(old));
    assertTrue(guarded(next));
  }

  @Test
  void anOwnerMayRepeatACallWhoseResponseWasLost() {
    var mine = HOUR + ",'limit':2,'owner':'a'";
    var first = lock(client, "acquire", mine);
    var expiry = lock(client, "get", "").at("/holders/0/expiresAt").asString();
    var again = lock(client, "acquire", mine.replace("3600", "7200"));
    assertTrue(again.get("already").asBoolean());
    assertEquals(first.get("token"), again.get("token"));
    assertTrue(guarded(first));
    assertTrue(lock(client, "get", "").at("/holders/0/expiresAt").asString().compareTo(expiry) > 0);
    var token = ",'token':" + first.get("token");
    var renewed = lock(client, "renew", mine + token);
    assertEquals(renewed.get("token"), lock(client, "renew", mine + token).get("token"));
    assertFalse(lock(client, "renew", HOUR + token).get("renewed").asBoolean());
    assertTrue(guarded(renewed));
    assertEquals("a", each(lock(client, "get", "").get("holders"), "owner"));
  }

  @Test
  void foreignKeysInTheNamespaceAndBadOperationsDoNoHarm() {
    for (var value : List.of("{'owner':[1]}", "7", "{'n':1e99999999999}", "{'owner':'\\ud800'}")) {
      for (var key : List.of("l#0", "l#x")) {
        client.postOk(
            "kv",
            "[{'op':'put','ns':'queen-locks','key':'%s','value':%s,'forever':true}]"
                .formatted(key, value));
      }
      assertEquals("held", lock(client, "acquire", HOUR + ",'owner':'a'").get("reason").asString());
      var token = lock(client, "get", "").at("/holders/0/token");
      assertTrue(guarded(lock(client, "renew", HOUR + ",'token':" + token)));
    }
    for (var bad :
        List.of(
            "'op':'acquire','name':'l'",
            "'op':'get','name':'l#0'",
            "'op':'release','name':'l'",
            "'op':'acquire','name':'l','limit':1025" + HOUR,
            "'op':'get','name':'l'},{'op':'get','name':'l'")) {
      assertEquals("400 kv_bad_request", client.post("locks", "[{" + bad + "}]").refusal());
    }
  }

  @Test
  void aPermitIsFoundByItsTokenWithoutItsSlot() {
    lock(client, "acquire", HOUR + ",'limit':2,'owner':'a'");
    var token = ",'token':" + lock(client, "acquire", HOUR + ",'limit':2,'owner':'b'").get("token");
    assertFalse(lock(neighbour, "release", token).get("released").asBoolean());
    assertFalse(lock(client, "release", token + ",'slot':0").get("released").asBoolean());

    var renewed = lock(client, "renew", HOUR + token);

    assertEquals(1, renewed.path("slot").asInt(-1));
    assertEquals(
        renewed.get("token"), lock(client, "renew", HOUR + token + ",'owner':'b'").get("token"));
    assertFalse(lock(client, "release", token).get("released").asBoolean());
    assertTrue(
        lock(client, "release", ",'token':" + renewed.get("token")).get("released").asBoolean());
    assertEquals("a", each(lock(client, "get", "").get("holders"), "owner"));
  }
}
