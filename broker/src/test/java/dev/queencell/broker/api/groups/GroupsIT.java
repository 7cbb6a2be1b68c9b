package dev.queencell.broker.api.groups;

import static dev.queencell.testsupport.Message.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.BrokerCase;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/**
 * Tests the HTTP API for consumer groups on the real engine. A second tenant has a half-consumed
 * queue of the same names, and its group's position must not change.
 */
@Timeout(120)
class GroupsIT extends BrokerCase {
  private static final String ALL = "consumerGroup=g&subscriptionMode=all";

  private final ApiClient client = api.asNewTenant();
  private final ApiClient neighbour = api.asNewTenant();
  private String queue;

  @BeforeEach
  void giveTheNeighbourTheSameNames(TestInfo test) {
    queue = "groups-" + test.getTestMethod().orElseThrow().getName();
    neighbour.push(queue, "p", "1", "2", "3");
    ackAll(neighbour, neighbour.pop(queue, ALL + "&batch=1"));
  }

  @AfterEach
  void theNeighbourHasNotMoved() {
    assertEquals(List.of("2", "3"), texts(neighbour.pop(queue, ALL + "&batch=10")));
    assertEquals(200, neighbour.delete("resources/queues/" + queue).status());
  }

  private static void ackAll(ApiClient client, List<Message> messages) {
    var body = Json.object().put("consumerGroup", "g");
    var items = body.putArray("acknowledgments");
    for (var message : messages) {
      items.add(message.ack());
    }
    for (var result : client.post("ack/batch", body).json()) {
      assertTrue(result.get("success").booleanValue(), result.toString());
    }
  }

  private JsonNode listed(ApiClient whose, String group) {
    var found = new ArrayList<JsonNode>();
    for (var entry : whose.get("consumer-groups").json()) {
      if (entry.get("queueName").stringValue().equals(queue)
          && entry.get("name").stringValue().equals(group)) {
        found.add(entry);
      }
    }
    assertEquals(1, found.size());
    return found.getFirst();
  }

  private JsonNode position(String group, String partition) {
    for (var entry : client.get("consumer-groups/" + group).json().get(queue).get("partitions")) {
      if (entry.get("partition").stringValue().equals(partition)) {
        return entry;
      }
    }
    throw new AssertionError(partition + " is missing");
  }

  private ApiResponse seek(String group, String rest, String body) {
    return client.post("consumer-groups/%s/queues/%s%s/seek".formatted(group, queue, rest), body);
  }

  @Test
  void theListSaysHowFarAGroupHasCome() {
    client.push(queue, "p", "1", "2", "3");
    client.push(queue, "q", "4");
    var got = client.pop(queue, ALL + "&batch=2");
    ackAll(client, got);
    var entry = listed(client, "g");
    assertEquals(List.of(queue), List.of(entry.get("topics").get(0).stringValue()));
    assertEquals(2, entry.get("members").intValue());
    assertEquals(2, entry.get("partitionCursors").intValue());
    assertEquals(2, entry.get("totalLag").intValue());
    assertEquals("Stable", entry.get("state").stringValue());
    assertEquals("segments", entry.get("storage").stringValue());
    assertEquals("all", entry.get("subscriptionMode").stringValue());
    assertTrue(entry.get("subscriptionCreatedAt").stringValue().startsWith("20"));
    assertFalse(entry.get("conflation").booleanValue());
  }

  @Test
  void manyGroupsOnManyPartitionsHaveExactTotals() {
    int partitions = 300;
    var body = Json.object();
    var items = body.putArray("items");
    for (int i = 0; i < partitions; i++) {
      items.addObject().put("queue", queue).put("partition", "p" + i).put("payload", "x");
    }
    client.configure(queue, "{}");
    for (int i = 0; i < 50; i++) {
      client.pop(queue, "consumerGroup=idle-" + i);
    }
    client.postOk("push", body);
    ackAll(client, client.pop(queue, ALL + "&batch=1"));

    var entry = listed(client, "g");
    assertEquals(partitions, entry.get("members").intValue());
    assertEquals(partitions - 1, entry.get("partitionsWithLag").intValue());
    assertEquals(partitions - 1, entry.get("totalLag").intValue());
    assertEquals("Stable", entry.get("state").stringValue());
    assertEquals("Dead", listed(client, "idle-0").get("state").stringValue());
    assertTrue(
        client.get("metrics").body().contains("{group=\"g\",queue=\"%s\"} 299".formatted(queue)));
    assertEquals(0, client.getOk("consumer-groups/lagging").size());
  }

  @Test
  void aGroupThatNeverConsumedIsDeadAndOneThatOnlyPinnedHasNoSubscription() {
    client.push(queue, "p", "1");
    client.popPath(
        "pop/queue/%s/partition/p?consumerGroup=pinned&subscriptionMode=new".formatted(queue));
    var entry = listed(client, "pinned");
    assertEquals("Dead", entry.get("state").stringValue());
    assertTrue(entry.get("subscriptionMode").isNull());
    assertTrue(entry.get("subscriptionTimestamp").isNull());
  }

  @Test
  void aDetailIsKeyedByQueueAndShowsTheLease() {
    client.push(queue, "p", "1", "2", "3");
    var got = client.pop(queue, ALL + "&batch=2");
    var position = position("g", "p");
    assertTrue(position.get("leaseActive").booleanValue());
    assertEquals(got.getFirst().leaseId(), position.get("workerId").stringValue());
    assertEquals(3, position.get("offsetLag").intValue());
    ackAll(client, got);
    position = position("g", "p");
    assertFalse(position.get("leaseActive").booleanValue());
    assertEquals(2, position.get("totalConsumed").intValue());
    assertEquals(1, position.get("offsetLag").intValue());
    assertEquals("{}", client.get("consumer-groups/nobody").body());
  }

  @Test
  void laggingShowsWhatIsOldEnoughAndIsNoGroupsName() {
    client.push(queue, "p", "1", "2");
    client.pop(queue, ALL + "&batch=1");
    assertEquals("[]", client.get("consumer-groups/lagging?minLagSeconds=3600").body());
    var lagging =
        Await.value(
            "a lag of a second",
            () -> client.get("consumer-groups/lagging?minLagSeconds=1").json(),
            array -> !array.isEmpty());
    var entry = lagging.get(0);
    assertEquals("g", entry.get("consumer_group").stringValue());
    assertEquals(queue, entry.get("queue_name").stringValue());
    assertEquals(2, entry.get("offset_lag").intValue());
    assertTrue(entry.get("time_lag_seconds").intValue() >= 1);
    client.delete("resources/queues/" + queue);
  }

  @Test
  void seekingByTimeDeliversAgainWhatWasAcknowledged() {
    client.push(queue, "p", "1");
    var first = client.pop(queue, ALL);
    client.push(queue, "p", "2");
    client.push(queue, "q", "3");
    ackAll(client, first);
    ackAll(client, client.pop(queue, ALL + "&partitions=0"));
    assertEquals(List.of(), client.pop(queue, ALL + "&partitions=0"));
    var createdAt = first.getFirst().json().get("createdAt").stringValue();
    var response = seek("g", "", "{\"timestamp\":\"" + createdAt + "\"}");
    assertEquals(200, response.status());
    assertEquals(2, response.json().get("partitionsUpdated").intValue());
    assertFalse(response.json().get("seekToEnd").booleanValue());
    assertEquals(createdAt, response.json().get("targetTimestamp").stringValue());
    var again = client.pop(queue, ALL + "&partitions=0");
    assertEquals(List.of("1", "2", "3"), texts(again).stream().sorted().toList());
    assertEquals(1, again.getFirst().attempt());
    ackAll(client, again);
    // Just behind the first segment.
    seek("g", "", "{\"timestamp\":\"" + createdAt.replace("Z", "1Z") + "\"}");
    assertEquals(1, client.pop(queue, ALL + "&partitions=0&batch=1&leaseSeconds=1").size());
  }

  @Test
  void aDateAloneIsItsMidnight() {
    client.push(queue, "p", "1", "2");
    ackAll(client, client.pop(queue, ALL));
    var today = LocalDate.now(ZoneOffset.UTC);
    var tomorrow = seek("g", "", "{\"timestamp\":\"" + today.plusDays(1) + "\"}");
    assertEquals(200, tomorrow.status());
    assertEquals(List.of(), client.pop(queue, ALL));
    // Yesterday's, so that a test that runs over midnight sees the same.
    var day = today.minusDays(1).toString();
    for (var rest : List.of("", "/partitions/p")) {
      var response = seek("g", rest, "{\"timestamp\":\"" + day + "\"}");
      assertEquals(200, response.status());
      assertEquals(day, response.json().get("targetTimestamp").stringValue());
      var again = client.pop(queue, ALL);
      assertEquals(List.of("1", "2"), texts(again));
      ackAll(client, again);
    }
    assertEquals(
        "timestamp is '2026-11-31'; it takes a time like 2026-01-31T12:00:00Z or a date like"
            + " 2026-01-31",
        seek("g", "", "{\"timestamp\":\"2026-11-31\"}").json().get("error").stringValue());
  }

  @Test
  void seekingToTheEndSkipsTheBacklogAndEndsTheLease() {
    client.push(queue, "p", "1", "2");
    var leased = client.pop(queue, ALL + "&batch=1");
    var response = seek("g", "", "{\"toEnd\":true}");
    assertEquals(200, response.status());
    assertTrue(response.json().get("seekToEnd").booleanValue());
    assertTrue(response.json().get("targetTimestamp").isNull());
    assertEquals(List.of(), client.pop(queue, ALL));
    var late = client.ack(leased.getFirst().ack().put("consumerGroup", "g"));
    assertEquals("invalid or expired lease", late.get("error").stringValue());
    assertEquals("lease_expired", late.get("code").stringValue());
    client.push(queue, "p", "3");
    assertEquals(List.of("3"), texts(client.pop(queue, ALL)));
  }

  @Test
  void seekingBackWakesAParkedPop() throws Exception {
    client.push(queue, "p", "1");
    ackAll(client, client.pop(queue, ALL));
    var got = new ArrayList<Message>();
    var waiting =
        Thread.ofVirtual()
            .start(() -> got.addAll(client.pop(queue, ALL + "&wait=true&timeout=30000")));
    Await.until("the pop is parked", () -> engine.stats().parkedConsumers() > 0);
    seek("g", "", "{\"timestamp\":\"2000-01-01T00:00:00Z\"}");
    waiting.join();
    assertEquals(List.of("1"), texts(got));
  }

  @Test
  void aPartitionIsSoughtAloneAndOtherGroupsStay() {
    client.push(queue, "p", "1");
    client.push(queue, "q", "2");
    ackAll(client, client.pop(queue, ALL + "&partitions=0"));
    client.pop(queue, "consumerGroup=other&subscriptionMode=all&batch=1");
    var response = seek("g", "/partitions/q", "{\"timestamp\":\"2000-01-01T00:00:00Z\"}");
    assertEquals(200, response.status());
    assertTrue(response.json().get("updated").booleanValue());
    assertEquals("q", response.json().get("partitionName").stringValue());
    var again = client.pop(queue, ALL + "&partitions=0");
    assertEquals(List.of("2"), texts(again));
    ackAll(client, again);
    client.push(queue, "q", "3");
    // An empty body means the end.
    assertTrue(seek("g", "/partitions/q", "").json().get("seekToEnd").booleanValue());
    assertEquals(List.of(), client.pop(queue, ALL + "&partitions=0"));
    assertEquals(1, position("other", "p").get("offsetLag").intValue());
  }

  @Test
  void aSeekToNowhereIsRefusedWithTheErrorTextOfQueenMq() {
    client.push(queue, "p", "1");
    var vague = seek("g", "", "{}");
    assertEquals(400, vague.status());
    assertEquals("Must specify toEnd=true or a timestamp", vague.json().get("error").stringValue());
    assertEquals(400, seek("g", "", "{\"timestamp\":\"yesterday\"}").status());
    for (var body : List.of("{\"toEnd\":true}", "{\"timestamp\":\"2020-01-01T00:00:00Z\"}")) {
      var missing = client.post("consumer-groups/g/queues/missing/seek", body);
      assertEquals(404, missing.status());
      assertEquals(
          "Queue not found or has no partitions", missing.json().get("error").stringValue());
      assertEquals(0, missing.json().get("partitionsUpdated").intValue());
      var partition = seek("g", "/partitions/missing", body);
      assertEquals(404, partition.status());
      assertEquals("Partition not found", partition.json().get("error").stringValue());
    }
  }

  @Test
  void aNewGroupStartsAtTheOldestMessageOfThePartitionsThatItReads() {
    client.push(queue, "eu", "1", "2");
    client.push(queue, "us", "3");
    var all = client.pop(queue, "consumerGroup=whole&partitions=2");
    assertEquals(List.of("1", "2", "3"), texts(all).stream().sorted().toList());
    var byName = "pop/queue/%s/partition/us?consumerGroup=named&autoAck=true".formatted(queue);
    assertEquals(List.of("3"), texts(client.popPath(byName)));
    assertEquals(0, listed(client, "named").get("totalLag").intValue());
  }

  @Test
  void aDeletedGroupMakesAFirstContactAgain() {
    client.push(queue, "p", "1");
    ackAll(client, client.pop(queue, ALL));
    var response = client.delete("consumer-groups/g");
    assertEquals(200, response.status());
    assertTrue(response.json().get("metadataDeleted").booleanValue());
    assertTrue(response.json().get("deletedPartitions").intValue() >= 1);
    assertEquals("{}", client.get("consumer-groups/g").body());
    assertEquals(List.of(), client.pop(queue, "consumerGroup=g&subscriptionMode=new"));
    client.delete("consumer-groups/g/queues/" + queue);
    assertEquals(List.of("1"), texts(client.pop(queue, ALL)));
  }

  @Test
  void aKeptSubscriptionStillSaysWhereTheGroupStarts() {
    client.push(queue, "p", "before");
    client.pop(queue, "consumerGroup=g&subscriptionMode=new");
    client.push(queue, "p", "after");
    ackAll(client, client.pop(queue, ALL));
    var response = client.delete("consumer-groups/g/queues/" + queue + "?deleteMetadata=false");
    assertEquals(queue, response.json().get("queueName").stringValue());
    assertEquals(1, response.json().get("deletedPartitions").intValue());
    assertFalse(response.json().get("metadataDeleted").booleanValue());
    assertEquals(0, listed(client, "g").get("partitionCursors").intValue());
    assertEquals(List.of("after"), texts(client.pop(queue, ALL)));
  }

  @Test
  void aParkedPopOfADeletedGroupGetsAResponse() throws Exception {
    client.push(queue, "p", "1");
    ackAll(client, client.pop(queue, ALL));
    var waiting =
        Thread.ofVirtual().start(() -> client.pop(queue, ALL + "&wait=true&timeout=60000"));
    Await.until("the pop is parked", () -> engine.stats().parkedConsumers() > 0);
    client.delete("consumer-groups/g");
    waiting.join();
    assertEquals(0, engine.stats().parkedConsumers());
  }

  @Test
  void aNewTimestampSeedsTheNextFirstContactAndMovesNoCursor() {
    client.push(queue, "p", "old");
    client.pop(queue, "consumerGroup=g&subscriptionMode=new");
    var path = "/api/v1/consumer-groups/g/subscription";
    var body = Json.object().put("subscriptionTimestamp", "2001-01-01T00:00:00Z");
    var response = client.post(path, body);
    assertEquals(200, response.status());
    assertEquals(1, response.json().get("rowsUpdated").intValue());
    assertEquals("2001-01-01T00:00:00Z", response.json().get("newTimestamp").stringValue());
    assertEquals(
        "2001-01-01T00:00:00.000000Z",
        listed(client, "g").get("subscriptionTimestamp").stringValue());
    assertEquals(List.of(), client.pop(queue, ALL));
    client.delete("consumer-groups/g?deleteMetadata=false");
    assertEquals(List.of("old"), texts(client.pop(queue, "consumerGroup=g")));
    assertEquals(400, client.post(path, Json.object()).status());
    assertEquals(400, client.post(path, body.put("subscriptionTimestamp", "x")).status());
    var nobody = "/api/v1/consumer-groups/nobody/subscription";
    body.put("subscriptionTimestamp", "2001-01-01T00:00:00Z");
    assertEquals(0, client.post(nobody, body).json().get("rowsUpdated").intValue());
    assertNotEquals(
        "2001-01-01T00:00:00.000000Z",
        listed(neighbour, "g").get("subscriptionTimestamp").stringValue());
  }

  @Test
  void aGroupMayStartAtAnInstant() {
    client.push(queue, "p", "1");
    var at = client.pop(queue, "batch=1").getFirst().json().get("createdAt").stringValue();
    client.push(queue, "p", "2");
    var from = "subscriptionFrom=" + at + "&subscriptionMode=new";
    assertEquals(List.of("1", "2"), texts(client.pop(queue, "consumerGroup=a&" + from)));
    var path = "/api/v1/pop/queue/%s/partition/p?batch=9&consumerGroup=b&%s".formatted(queue, from);
    assertEquals(List.of("1", "2"), texts(client.popPath(path)));
    var behind = from.replace("Z&", "1Z&");
    assertEquals(List.of("2"), texts(client.pop(queue, "consumerGroup=c&" + behind)));
    path = "/api/v1/pop/queue/%s/partition/p?batch=9&consumerGroup=d&%s".formatted(queue, behind);
    assertEquals(List.of("2"), texts(client.popPath(path)));
  }

  @Test
  void theDepthOfAGroupThatPopsByNameCountsOnlyItsOwnPartitionsBesideAnotherGroup() {
    client.push(queue, "eu", "1", "2");
    client.push(queue, "us", "3", "4", "5");
    client.popPath("pop/queue/%s/partition/eu?%s&batch=1&autoAck=true".formatted(queue, ALL));

    var path = "resources/queues/" + queue + "/depth?group=g";
    assertEquals(4, client.getOk(path).get("pending").intValue());
    assertEquals(2, client.getOk(path).get("partitionsReady").intValue());

    client.popPath("pop/queue/%s/partition/asia?consumerGroup=other".formatted(queue));
    var depth = client.getOk(path);
    assertEquals(1, listed(client, "g").get("totalLag").intValue());
    assertEquals(1, depth.get("pending").intValue());
    assertEquals(1, depth.get("partitionsReady").intValue());
    assertEquals(3, depth.at("/partitions/2/pending").intValue());
  }

  @Test
  void theManualsSubscriptionGivesEachDeviceOfARunningFleetItsCommandsOnce() throws IOException {
    var page = Files.readString(Path.of("../docs/developers/patterns.md"));
    var command = Pattern.compile("queen '(pop/queue/commands\\?[^']+)'").matcher(page);
    assertTrue(command.find());
    assertEquals(List.of(), poll("online", false));
    var devices = List.of("online", "offline", "new");
    devices.forEach(device -> client.push("commands", device, "unlock"));
    assertEquals(List.of("unlock"), poll("online", false));

    assertEquals(List.of("unlock"), texts(client.popPath(command.group(1))));

    assertEquals(List.of("unlock"), poll("offline", true));
    assertEquals(List.of("unlock"), poll("new", true));
    devices.forEach(device -> assertEquals(List.of(), poll(device, false)));
  }

  private List<String> poll(String device, boolean waits) {
    var query = "?consumerGroup=devices&autoAck=true&wait=" + waits;
    return texts(client.popPath("pop/queue/commands/partition/" + device + query));
  }

  @Test
  void theDepthOfAConflatingGroupCountsOneMessagePerPartition() {
    client.push(queue, "a", "1", "2", "3");
    client.push(queue, "b", "1", "2");
    client.pop(queue, ALL + "&conflation=true&batch=1");
    var depth = client.get("resources/queues/" + queue + "/depth?group=g").json();
    assertTrue(depth.get("conflation").booleanValue());
    assertEquals(5, depth.get("pending").intValue());
    assertEquals(2, depth.get("effectivePending").intValue());
    assertEquals(1, depth.get("effectiveReady").intValue());
    var plain = client.get("resources/queues/" + queue + "/depth").json();
    assertFalse(plain.get("conflation").booleanValue());
    assertEquals(5, plain.get("effectivePending").intValue());
  }
}
