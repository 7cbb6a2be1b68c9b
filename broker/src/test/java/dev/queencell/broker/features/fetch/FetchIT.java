package dev.queencell.broker.features.fetch;

import static dev.queencell.broker.ApiFixture.meanwhile;
import static dev.queencell.broker.StateFixture.each;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.EngineSetup;
import dev.queencell.broker.OpenApi;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests reading messages by offset, with a cache so small that most reads go to PostgreSQL. */
@Timeout(180)
class FetchIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final String WAITING = "queencell_fetch_waiting";
  private static final String WAIT_AT_1 =
      "{'maxWaitMs':30000,'entries':[{'queue':'q','partition':'p','offset':1}]}";

  private static OwnerEngine engine;
  private static ApiFixture api;

  private final ApiClient client = OpenApi.checking(api).asNewTenant();
  private final ApiClient neighbour = OpenApi.checking(api).asNewTenant();
  private final ApiClient wire = api.as(client.tenant());

  @BeforeAll
  static void open() {
    var cipher = PayloadCipher.of(List.of("5a".repeat(32)), List.of());

    engine = new EngineSetup(DATABASE, 400, 1 << 20).with(cipher).withFastRetention().open();
    api = ApiFixture.encrypting(engine, cipher);
  }

  @AfterAll
  static void close() {
    engine.close();
    api.close();
  }

  private static JsonNode fetch(ApiClient who, long offset, String more) {
    return who.postOk(
            "fetch", "{'entries':[{'queue':'q','partition':'p','offset':" + offset + more + "}]}")
        .at("/entries/0");
  }

  private JsonNode changed(String more) {
    return client
        .postOk("partitions/changed", "{'entries':[{'queue':'q'" + more + "}]}")
        .at("/entries/0");
  }

  @Test
  void recordsComeDecryptedFromAnyOffsetAndNoConsumerNotices() {
    wire.configure("q", "{\"encryptionEnabled\":true}");
    wire.push("q", "p", "a", "b", "c");
    assertEquals("UNKNOWN_TOPIC_OR_PARTITION", fetch(neighbour, 0, "").get("error").asString());
    api.as(neighbour.tenant()).push("q", "p", "theirs");
    wire.push("q", "p", "d", "e");
    assertEquals("e", each(fetch(client, 4, "").get("records"), "payload"));
    var records = fetch(client, 1, "").get("records");
    assertEquals("b c d e", each(records, "payload"));
    assertEquals("b c d e", each(records, "transactionId"));
    assertEquals("1 2 3 4", each(records, "offset"));
    assertEquals("theirs", each(fetch(neighbour, 0, "").get("records"), "payload"));
    var popped = wire.pop("q", "batch=9");
    assertEquals(5, popped.size());
    assertEquals(popped.get(1).json().get("createdAt"), records.at("/0/ts"));
  }

  @Test
  void anEntryEndsBehindASegmentAndAFullResponseBehindARecord() {
    wire.push("q", "p", "a", "b");
    wire.push("q", "p", "c");
    wire.push("q", "3", "x");
    assertEquals("a b", each(fetch(client, 0, ",'maxBytes':1").get("records"), "payload"));
    var entries =
        client
            .postOk(
                "fetch",
                """
                {'maxBytes':1,'entries':[{'queue':'q','partition':'p','offset':0},
                  {'queue':'q','partition':3,'offset':0},{'queue':'q','offset':0},
                  {'queue':'q','partition':'p','offset':4}]}
                """)
            .get("entries");
    assertEquals(List.of("a"), entries.findValuesAsString("payload"));
    assertEquals("p 3 Default p", each(entries, "partition"));
    assertEquals("3 1 0 3", each(entries, "highWatermark"));
    assertEquals("- - UNKNOWN_TOPIC_OR_PARTITION OFFSET_OUT_OF_RANGE", each(entries, "error"));
  }

  @Test
  void aWaitEndsWithAMessageAndWithTheDeletionOfItsQueue() {
    wire.push("q", "p", "a");
    assertEquals(
        0,
        client.postOk("fetch", WAIT_AT_1.replace("30000", "20")).at("/entries/0/records").size());
    var first = meanwhile(() -> client.postOk("fetch", WAIT_AT_1));
    client.awaitMetric(WAITING, 1);
    api.as(neighbour.tenant()).push("q", "p", "their a", "their b");
    wire.push("q", "p", "b");
    assertEquals(List.of("b"), first.join().findValuesAsString("payload"));
    var second = meanwhile(() -> client.postOk("fetch", WAIT_AT_1.replace(":1", ":2")));
    client.awaitMetric(WAITING, 1);
    client.delete("resources/queues/q").ok();
    assertEquals("UNKNOWN_TOPIC_OR_PARTITION", each(second.join().get("entries"), "error"));
  }

  @Test
  void aFetchDuringRetentionGetsItsOffsetOrTheBounds() {
    wire.configure("q", "{\"retentionEnabled\":true,\"retentionSeconds\":1}");
    for (int i = 0; i < 10; i++) {
      wire.push("q", "p", "m" + i);
    }
    Await.until(
        "retention has taken everything",
        () -> {
          var entry = fetch(client, 0, "");
          int start = entry.get("logStartOffset").asInt();
          assertEquals(10, entry.get("highWatermark").asInt());
          assertEquals(start == 0 ? "" : "OFFSET_OUT_OF_RANGE", entry.path("error").asString(""));
          assertEquals(start == 0 ? "m0" : "", entry.at("/records/0/payload").asString(""));
          return start == 10;
        });
    assertFalse(fetch(client, 10, "").has("error"));
  }

  @Test
  void partitionsComeInPagesByNameOrByLastWrite() {
    List.of("c", "a", "d").forEach(partition -> wire.push("q", partition, "1"));
    var since = ",'since':" + client.postOk("partitions/changed", "{'entries':[]}").get("safeTime");
    assertEquals(0, changed(since).get("partitions").size());
    List.of("d", "b").forEach(partition -> wire.push("q", partition, "2"));
    var byName = changed(",'limit':2");
    assertEquals("a b", each(byName.get("partitions"), "name"));
    var rest = changed(",'limit':2,'after':" + byName.get("next"));
    assertEquals("c d", each(rest.get("partitions"), "name"));
    assertEquals("0 1", each(rest.get("partitions"), "lastOffset"));
    assertTrue(rest.get("next").isNull());
    var byTime = changed(since + ",'limit':1");
    assertEquals("d", each(byTime.get("partitions"), "name"));
    wire.push("q", "d", "3");
    assertEquals(
        "b d", each(changed(since + ",'after':" + byTime.get("next")).get("partitions"), "name"));
    assertEquals("BAD_CURSOR", changed(",'after':" + byTime.get("next")).get("error").asString());
    assertEquals("BAD_CURSOR", changed(",'after':'?'").get("error").asString());
    assertEquals(
        "UNKNOWN_TOPIC_OR_PARTITION",
        each(
            neighbour.postOk("partitions/changed", "{'entries':[{'queue':'q'}]}").get("entries"),
            "error"));
  }

  @Test
  void anOperatorPausesBothRoutes() {
    assertFalse(client.postOk("system/fetch", "{'enabled':false}").get("fetchEnabled").asBoolean());
    try {
      assertEquals("503 fetch_disabled", client.post("fetch", "{'entries':[]}").refusal());
      assertEquals(
          "503 fetch_disabled", client.post("partitions/changed", "{'entries':[]}").refusal());
    } finally {
      client.postOk("system/fetch", "{'enabled':true}");
    }
    assertTrue(client.getOk("system/fetch").get("fetchEnabled").asBoolean());
  }

  @Test
  void badBodiesAreRefused() {
    var entry = "{'queue':'q','offset':0}";
    for (var entries :
        List.of(
            "1",
            "{'offset':0}",
            "{'queue':'q'}",
            "{'queue':'q','offset':-1}",
            "{'queue':'q','offset':0.5}",
            "{'queue':'q','offset':0,'partition':[]}",
            (entry + ",").repeat(1_024) + entry)) {
      assertEquals("400", client.post("fetch", "{'entries':[" + entries + "]}").refusal());
    }
    for (var entries : List.of("{'queue':'q','since':'soon'}", (entry + ",").repeat(64) + entry)) {
      assertEquals(
          "400", client.post("partitions/changed", "{'entries':[" + entries + "]}").refusal());
    }
  }

  @Test
  void aWaitBeginsBeforeTheFirstMessageOfItsPartitionOrQueue() {
    var atStart = WAIT_AT_1.replace(":1", ":0");
    var late = client.postOk("fetch", atStart.replace("30000", "20"));
    assertEquals("UNKNOWN_TOPIC_OR_PARTITION", each(late.get("entries"), "error"));
    for (var partition : List.of("p", "next")) {
      var waiting =
          meanwhile(() -> client.postOk("fetch", atStart.replace("'p'", "'" + partition + "'")));
      client.awaitMetric(WAITING, 1);
      api.as(neighbour.tenant()).push("q", partition, "theirs");
      wire.push("q", partition, "first");
      assertEquals(List.of("first"), waiting.join().findValuesAsString("payload"));
    }
  }

  @Test
  void aReaderLearnsThatItsPartitionWasMadeAnew() {
    wire.push("q", "p", "old 0", "old 1");
    var id = fetch(client, 0, "").get("partitionId");
    assertEquals("old 1", each(fetch(client, 1, ",'partitionId':" + id).get("records"), "payload"));
    client.delete("resources/queues/q").ok();
    wire.push("q", "p", "new 0", "new 1", "new 2");

    var told = fetch(client, 2, ",'partitionId':" + id);

    assertEquals("PARTITION_RECREATED", told.path("error").asString(""));
    assertEquals(0, told.get("records").size());
    assertNotEquals(id, fetch(client, 2, "").get("partitionId"));
    assertEquals(
        3, fetch(client, 0, ",'partitionId':" + told.get("partitionId")).get("records").size());
  }
}
