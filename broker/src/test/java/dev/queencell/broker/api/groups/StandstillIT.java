package dev.queencell.broker.api.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.BrokerCase;
import dev.queencell.broker.WireNeighbour;
import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/**
 * Tests the reported reason why a group makes no progress, in the list of groups and the metrics.
 */
@Timeout(240)
class StandstillIT extends BrokerCase {

  private static final String CURSOR =
      "/api/v1/consumer-groups/" + PopRequest.QUEUE_MODE + "/queues/q/partitions/p";

  private final WireNeighbour neighbour =
      WireNeighbour.beside(api, "q", "p", PopRequest.QUEUE_MODE);
  private ApiClient client = api.asNewTenant();

  @AfterEach
  void theNeighbourIsUntouched() {
    neighbour.check(api);
  }

  private void restart() {
    restart(() -> {});
  }

  private void restart(Runnable meanwhile) {
    closeBroker();
    meanwhile.run();
    openBroker();
    client = api.as(client.tenant());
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
    client.post("purge", Json.object().put("queue", "q"));
    assertTrue(group("caught_up").get("head").isNull());
    client.configure("q", "{\"paused\":{\"pops\":true}}");
    assertEquals("queue", group("paused").get("pausedBy").stringValue());
  }

  @Test
  void groupsInOnePartitionKeepTheirOwnAgesThroughARestart() {
    List.of("a", "b", "c").forEach(text -> client.push("q", "p", text));
    var read = Map.of("slow", 1, "twin", 1, "fast", 2);
    read.forEach((group, batch) ->
        client.pop(
            "q",
            "subscriptionMode=all&autoAck=true&consumerGroup=%s&batch=%d".formatted(group, batch)));
    var fromMemory = oldestUnconsumed();
    assertEquals(read.keySet(), fromMemory.keySet());
    assertNotEquals(fromMemory.get("slow"), fromMemory.get("fast"));
    restart();
    assertEquals(fromMemory, oldestUnconsumed());
  }

  private Map<String, String> oldestUnconsumed() {
    var lagging = client.get("consumer-groups/lagging?minLagSeconds=0").json();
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
    client
        .with("x-queen-caller", "::1")
        .with(PlanHeaders.DEFAULT_RETENTION_SECONDS, 0)
        .with(PlanHeaders.CODE, "free")
        .post("push", push);
    var series = "oldest_age_seconds{group=\"g\",plan=\"%s\",queue=\"q\",tenant=\"%s\"}";
    pageWith(text -> text.contains(series.formatted("free", client.tenant())));
    var inventory = "{\"tenants\":[\"%s\"],\"plans\":[\"pro\"]}".formatted(client.tenant());
    assertEquals(200, api.post("/internal/api/inventory", inventory).status());
    pageWith(text -> text.contains(series.formatted("pro", client.tenant())));
    client.delete("resources/queues/q");
  }

  @Test
  void theSeriesAreBoundedAndGoWithTheirQueue() {
    for (int i = 0; i <= GroupCommands.ListedBacklogs.GROUPS_MAX; i++) {
      client.pop("q", "consumerGroup=g" + i);
    }
    client.push("q", "p", "a");
    // Unloaded tenants of other tests may be in "other" before these groups have a backlog.
    var page =
        pageWith(text ->
            text.contains("group=\"other\"")
                && text.lines().filter(line -> line.startsWith("queencell_group_backlog")).count()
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
    client.delete("resources/queues/q");
    pageWith(text -> !text.contains("group=\"g1"));
  }

  @Test
  void aGroupNamesTheHolderTheLastErrorAndWhoPaused() {
    client.configure("q", "{\"retryDelay\":0}");
    client.push("q", "p", "a");
    var worker =
        client
            .with("x-queen-caller", "203.0.113.7 billing+%C3%BC")
            .with("User-Agent", "w".repeat(500));
    var got = worker.popPath("pop/queue/q").getFirst();
    var holder = group("leased").at("/head/holder");
    assertEquals("billing ü", holder.get("name").stringValue());
    assertEquals("203.0.113.7", holder.get("address").stringValue());
    assertEquals("w".repeat(120), holder.get("userAgent").stringValue());

    fail(got, "declined " + "x".repeat(5_000));
    var error = group("retrying").at("/lastError/message").stringValue();
    assertEquals("declined " + "x".repeat(291), error);
    var series = client.get("analytics/queue-ops").json().findValues("failures");
    assertEquals(1, series.stream().mapToInt(JsonNode::intValue).sum());
    client.ack(client.pop("q", "").getFirst(), "completed");
    client.push("q", "p", "b");
    client.pop("q", "");
    assertTrue(group("leased").get("lastError").isNull());
    assertEquals("127.0.0.1", group("leased").at("/head/holder/address").stringValue());

    var pause = "{\"queue\":\"q\",\"options\":{\"paused\":{\"pops\":true}}}";
    client.with("x-queen-caller", "::1 ann").post("configure", pause);
    client.configure("q", "{\"paused\":{\"pops\":true},\"pauser\":{\"name\":\"bob\"}}");
    restart();
    assertEquals("ann", group("paused").at("/pauser/name").stringValue());
    client.configure("q", "{\"paused\":null}");
    assertFalse(client.get("resources/queues").body().contains("ann"));
  }

  @Test
  void oneMessageGoesToTheDeadLettersOnceAlsoWhenItMustBeRead() {
    client.configure("q", "{\"retryDelay\":0}");
    client.push("q", "p", "poison", "also poison", "fine");
    fail(client.pop("q", "batch=1").getFirst(), "Card declined");
    var held = client.pop("q", "batch=1").getFirst();
    assertEquals(1, ownBacklog().get("troubledGroups").intValue());
    assertEquals(409, deadLetter(client, 1));
    assertEquals(400, deadLetter(client, -1));
    assertEquals(404, deadLetter(api.asNewTenant(), 0));
    assertEquals(200, deadLetter(client, 0));
    assertEquals(409, deadLetter(client, 0));
    assertFalse(client.ack(held, "completed").get("success").booleanValue());
    restart();
    assertEquals(200, deadLetter(client, 1));
    assertEquals(List.of("fine"), Message.texts(client.pop("q", "")));
    assertEquals(2, ownBacklog().get("deadLetters").intValue());
    assertEquals(1, ownBacklog().get("backlog").intValue());
    assertEquals(
        List.of("Sent to the dead letters by hand: Card declined"),
        client.get("dlq?errorContains=card+DEC").json().findValuesAsString("errorMessage"));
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
    var partitions = client.get("consumer-groups/" + PopRequest.QUEUE_MODE).json();
    assertEquals(
        64, partitions.findValues("lastError").stream().filter(JsonNode::isObject).count());
    assertEquals("no", group("retrying").at("/lastError/message").stringValue());
  }

  private void fail(Message message, String error) {
    assertTrue(client.ack(message.ack("failed").put("error", error)).get("success").booleanValue());
  }

  private static int deadLetter(ApiClient who, long offset) {
    return who.post(CURSOR + "/dead-letter", Json.object().put("offset", offset)).status();
  }

  private JsonNode ownBacklog() {
    return api.get("system/backlogs")
        .json()
        .get("tenants")
        .valueStream()
        .filter(row -> row.get("tenant").stringValue().equals(client.tenant().toString()))
        .findFirst()
        .orElseThrow();
  }

  private JsonNode group(String reason) {
    var group = client.get("consumer-groups").json().get(0);
    assertEquals(reason, group.get("reason").stringValue(), group::toString);
    return group;
  }

  private static String pageWith(Predicate<String> wanted) {
    return Await.value("the metrics follow", Duration.ofSeconds(100), api::metrics, wanted);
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
