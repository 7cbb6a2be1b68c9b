package dev.queencell.broker.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.WireClient;
import dev.queencell.broker.WireNeighbour;
import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Why a group stands still, in the list of groups and in the metrics. */
@Timeout(240)
class StandstillIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final String CURSOR =
      "/api/v1/consumer-groups/" + PopRequest.QUEUE_MODE + "/queues/q/partitions/p";

  private static OwnerEngine engine;
  private static ApiFixture api;

  private final WireNeighbour neighbour =
      WireNeighbour.beside(api, "q", "p", PopRequest.QUEUE_MODE);
  private WireClient client = new WireClient(api, UUID.randomUUID());

  @BeforeAll
  static void open() {
    engine = ApiFixture.engineOn(DATABASE);
    api = new ApiFixture(engine, true);
  }

  @AfterAll
  static void close() {
    engine.close();
    api.close();
  }

  @AfterEach
  void theNeighbourIsUntouched() {
    neighbour.check(api);
  }

  private void restart() {
    restart(() -> {});
  }

  private void restart(Runnable meanwhile) {
    close();
    meanwhile.run();
    open();
    client = new WireClient(api, client.tenant());
  }

  @Test
  void aLongJobStaysTheHeadBesideAnotherPartitionsAlarm() {
    client.configure("q", "{\"delivery\":\"ordered\",\"retryDelay\":0}");
    client.push("q", "p", "long");
    client.pop("q", "");
    assertTrue(group("leased").get("alarmAt").isNull());
    client.push("q", "bad", "poison");
    for (int i = 0; i < 2; i++) {
      client.ack(client.pop("q", "wait=true").getFirst(), "failed");
    }

    var group = group("leased");
    assertEquals("p", group.at("/head/partition").stringValue());
    assertEquals("failing", group.get("alarm").stringValue());
    assertEquals("bad", group.at("/alarmAt/head/partition").stringValue());
  }

  @Test
  void theReasonFollowsTheOldestMessage() {
    client.configure("q", "{\"retryDelay\":600000}");
    client.push("q", "p", "a");
    var got = client.pop("q", "").getFirst();
    assertTrue(group("leased").at("/head/leaseExpiresAt").isString());
    client.push("q", "younger", "b");
    client.ack(got, "failed");
    var head = group("retrying").get("head");
    assertEquals("p", head.get("partition").stringValue());
    assertEquals(1, head.get("failures").intValue());
    assertTrue(Instant.parse(head.get("retryAt").stringValue()).isAfter(Instant.now()));
    restart();
    assertTrue(group("retrying").get("lastPopAt").isString());
    assertEquals(List.of(), client.pop("q/partition/p", ""));
    client.configure("q", "{\"retryDelay\":0}");
    client.pop("q/partition/p", "autoAck=true");
    assertTrue(group("consuming").get("lastPopAt").isString());
    client.configure("q", "{\"delayedProcessing\":600}");
    group("delayed");
    client.delete("/api/v1/resources/queues/q/messages");
    assertTrue(group("caught_up").get("head").isNull());
    client.configure("q", "{\"paused\":{\"pops\":true}}");
    assertEquals("queue", group("paused").get("pausedBy").stringValue());
  }

  @Test
  void groupsInOnePartitionKeepTheirOwnAgesThroughARestart() {
    List.of("a", "b", "c").forEach(text -> client.push("q", "p", text));
    var read = Map.of("slow", 1, "twin", 1, "fast", 2);
    read.forEach(
        (group, batch) ->
            client.pop(
                "q",
                "subscriptionMode=all&autoAck=true&consumerGroup=%s&batch=%d"
                    .formatted(group, batch)));
    var fromMemory = oldestUnconsumed();
    assertEquals(read.keySet(), fromMemory.keySet());
    assertNotEquals(fromMemory.get("slow"), fromMemory.get("fast"));
    restart();
    assertEquals(fromMemory, oldestUnconsumed());
  }

  private Map<String, String> oldestUnconsumed() {
    var lagging = client.get("/api/v1/consumer-groups/lagging?minLagSeconds=0").json();
    return lagging
        .valueStream()
        .collect(
            Collectors.toMap(
                row -> row.get("consumer_group").stringValue(),
                row -> row.get("oldest_unconsumed_at").stringValue()));
  }

  @Test
  void theMetricsShowBacklogAndAgeWithoutAnyPop() {
    client.configure("later", "{\"delayedProcessing\":600,\"paused\":{\"pops\":true}}");
    for (var queue : List.of("later", "q")) {
      client.pop(queue, "consumerGroup=g");
      client.push(queue, "p", "a", "b");
      client.push(queue, "other", "c");
    }
    client.push("unread", "p", "a");
    // As after a crash, no group has a last pop.
    restart(() -> DATABASE.rows("DELETE FROM queen.saved_queues RETURNING queue_id"));
    var page = pageWith(text -> value(text, "idle_seconds", "q", "g") >= 1);
    assertEquals(3, value(page, "backlog_messages", "q", "g"));
    assertTrue(value(page, "oldest_age_seconds", "q", "g") >= 1);
    assertEquals(0, value(page, "oldest_age_seconds", "later", "g"));
    assertEquals(1, value(page, "paused", "later", "g"));
    assertEquals(1, value(page, "backlog_messages", "unread", ""));

    client.configure("later", "{\"paused\":null}");
    assertEquals(
        1, ownBacklog().get("troubledGroups").intValue(), "delayed messages are no trouble");
  }

  @Test
  void theSeriesCarryThePlanThatARequestOrAnInventoryNamedLast() {
    client.pop("q", "consumerGroup=g");
    var push = "{\"items\":[{\"queue\":\"q\",\"payload\":1}]}";
    api.send(
        as("::1", "/api/v1/push")
            .header(PlanHeaders.DEFAULT_RETENTION_SECONDS, "0")
            .header(PlanHeaders.CODE, "free")
            .POST(BodyPublishers.ofString(push)));
    var series = "oldest_age_seconds{group=\"g\",plan=\"%s\",queue=\"q\",tenant=\"%s\"}";
    pageWith(text -> text.contains(series.formatted("free", client.tenant())));
    var inventory = "{\"tenants\":[\"%s\"],\"plans\":[\"pro\"]}".formatted(client.tenant());
    assertEquals(200, api.post("/internal/api/inventory", inventory).status());
    pageWith(text -> text.contains(series.formatted("pro", client.tenant())));
    client.delete("/api/v1/resources/queues/q");
  }

  @Test
  void theSeriesAreBoundedAndGoWithTheirQueue() {
    for (int i = 0; i <= GroupCommands.ListedBacklogs.GROUPS_MAX; i++) {
      client.pop("q", "consumerGroup=g" + i);
    }
    client.push("q", "p", "a");
    // Unloaded tenants of other tests may be in "other" before these groups have a backlog.
    var page =
        pageWith(
            text ->
                text.contains("group=\"other\"")
                    && text.lines()
                            .filter(line -> line.startsWith("queencell_group_backlog"))
                            .count()
                        > 100);
    assertEquals(
        GroupCommands.ListedBacklogs.GROUPS_MAX + 1,
        page.lines().filter(line -> line.startsWith("queencell_group_backlog")).count());
    Await.until(
        "all groups are shown on request",
        () -> {
          var whole = client.get("/metrics/prometheus?tenants=all").body();
          return whole.lines().filter(line -> line.startsWith("queencell_group_paused")).count()
              > GroupCommands.ListedBacklogs.GROUPS_MAX;
        });
    client.delete("/api/v1/resources/queues/q");
    pageWith(text -> !text.contains("group=\"g1"));
  }

  @Test
  void aGroupNamesTheHolderTheLastErrorAndWhoPaused() {
    client.push("q", "p", "a");
    var pop =
        as("203.0.113.7 billing+%C3%BC", "/api/v1/pop/queue/q")
            .header("User-Agent", "w".repeat(500));
    var got = new WireClient.Message(api.send(pop).json().at("/messages/0"));
    var holder = group("leased").at("/head/holder");
    assertEquals("billing ü", holder.get("name").stringValue());
    assertEquals("203.0.113.7", holder.get("address").stringValue());
    assertEquals("w".repeat(120), holder.get("userAgent").stringValue());

    fail(got, "declined " + "x".repeat(5_000));
    var error = group("retrying").at("/lastError/message").stringValue();
    assertEquals("declined " + "x".repeat(291), error);
    var series = client.get("/api/v1/analytics/queue-ops").json().findValues("failures");
    assertEquals(1, series.stream().mapToInt(JsonNode::intValue).sum());
    client.ack(client.pop("q", "").getFirst(), "completed");
    client.push("q", "p", "b");
    client.pop("q", "");
    assertTrue(group("leased").get("lastError").isNull());
    assertEquals("127.0.0.1", group("leased").at("/head/holder/address").stringValue());

    var pause = "{\"queue\":\"q\",\"options\":{\"paused\":{\"pops\":true}}}";
    api.send(as("::1 ann", "/api/v1/configure").POST(BodyPublishers.ofString(pause)));
    client.configure("q", "{\"paused\":{\"pops\":true},\"pauser\":{\"name\":\"bob\"}}");
    restart();
    assertEquals("ann", group("paused").at("/pauser/name").stringValue());
    client.configure("q", "{\"paused\":null}");
    assertFalse(client.get("/api/v1/resources/queues").body().contains("ann"));
  }

  @Test
  void oneMessageGoesToTheDeadLettersOnceAlsoWhenItMustBeRead() {
    client.push("q", "p", "poison", "also poison", "fine");
    fail(client.pop("q", "batch=1").getFirst(), "Card declined");
    var held = client.pop("q", "batch=1").getFirst();
    assertEquals(1, ownBacklog().get("troubledGroups").intValue());
    assertEquals(409, deadLetter(client, 1));
    assertEquals(400, deadLetter(client, -1));
    assertEquals(404, deadLetter(new WireClient(api, UUID.randomUUID()), 0));
    assertEquals(200, deadLetter(client, 0));
    assertEquals(409, deadLetter(client, 0));
    assertFalse(client.ack(held, "completed").get("success").booleanValue());
    restart();
    assertEquals(200, deadLetter(client, 1));
    assertEquals(List.of("fine"), WireClient.texts(client.pop("q", "")));
    assertEquals(2, ownBacklog().get("deadLetters").intValue());
    assertEquals(1, ownBacklog().get("backlog").intValue());
    assertEquals(
        List.of("Sent to the dead letters by hand: Card declined"),
        client.get("/api/v1/dlq?errorContains=card+DEC").json().findValuesAsString("errorMessage"));
  }

  @Test
  void anEndedLeaseStaysEndedAndARepeatSparesTheNextConsumer() {
    client.push("q", "p", "a");
    var lease = Json.object().put("leaseId", client.pop("q", "").getFirst().leaseId());
    assertEquals(200, client.post(CURSOR + "/end-lease", lease).status());
    restart();
    assertEquals(2, client.pop("q", "").getFirst().attempt());
    assertEquals(409, client.post(CURSOR + "/end-lease", lease).status());
    assertEquals(0, group("retrying").at("/head/failures").intValue());
    assertEquals(200, client.post(CURSOR + "/end-lease", Json.object()).status());
  }

  @Test
  void aTenantKeepsABoundedNumberOfErrors() {
    IntStream.range(0, 70).forEach(i -> client.push("q", "p" + i, "a"));
    client.pop("q", "partitions=70").forEach(message -> fail(message, "no"));
    var partitions = client.get("/api/v1/consumer-groups/" + PopRequest.QUEUE_MODE).json();
    assertEquals(
        64, partitions.findValues("lastError").stream().filter(JsonNode::isObject).count());
    assertEquals("no", group("retrying").at("/lastError/message").stringValue());
  }

  private HttpRequest.Builder as(String caller, String path) {
    return api.request(path)
        .header("x-queen-tenant", client.tenant().toString())
        .header("x-queen-caller", caller);
  }

  private void fail(WireClient.Message message, String error) {
    var ack = Json.object().put("status", "failed").put("error", error);
    List.of("transactionId", "partitionId", "leaseId")
        .forEach(id -> ack.set(id, message.json().get(id)));
    assertTrue(client.post("/api/v1/ack", ack).json().at("/0/success").booleanValue());
  }

  private static int deadLetter(WireClient who, long offset) {
    return who.post(CURSOR + "/dead-letter", Json.object().put("offset", offset)).status();
  }

  private JsonNode ownBacklog() {
    return api.get("/api/v1/system/backlogs")
        .json()
        .get("tenants")
        .valueStream()
        .filter(row -> row.get("tenant").stringValue().equals(client.tenant().toString()))
        .findFirst()
        .orElseThrow();
  }

  private JsonNode group(String reason) {
    var group = client.get("/api/v1/consumer-groups").json().get(0);
    assertEquals(reason, group.get("reason").stringValue(), group::toString);
    return group;
  }

  private static String pageWith(Predicate<String> wanted) {
    return Await.value(
        "the metrics follow",
        Duration.ofSeconds(100),
        () -> api.get("/metrics/prometheus").body(),
        wanted);
  }

  /** The value of a series; -1 when it is missing. */
  private double value(String page, String metric, String queue, String group) {
    var series =
        "queencell_group_%s{group=\"%s\",queue=\"%s\",tenant=\"%s\"} "
            .formatted(metric, group, queue, client.tenant());
    return page.lines()
        .filter(line -> line.startsWith(series))
        .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
        .findFirst()
        .orElse(-1);
  }
}
