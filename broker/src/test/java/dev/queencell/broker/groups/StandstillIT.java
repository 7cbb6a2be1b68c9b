package dev.queencell.broker.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.WireClient;
import dev.queencell.broker.WireNeighbour;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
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
  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();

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
    close();
    open();
    client = new WireClient(api, client.tenant());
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
    assertTrue(group("no_consumer").get("lastPopAt").isNull());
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
  void theMetricsShowBacklogAndAgeWithoutAnyPop() {
    client.configure("later", "{\"delayedProcessing\":600,\"paused\":{\"pops\":true}}");
    for (var queue : List.of("later", "q")) {
      client.pop(queue, "consumerGroup=g");
      client.push(queue, "p", "a", "b");
      client.push(queue, "other", "c");
    }
    client.push("unread", "p", "a");
    restart();
    var page = pageWith(text -> value(text, "idle_seconds", "q", "g") >= 1);
    assertEquals(3, value(page, "backlog_messages", "q", "g"));
    assertTrue(value(page, "oldest_age_seconds", "q", "g") >= 1);
    assertEquals(0, value(page, "oldest_age_seconds", "later", "g"));
    assertEquals(1, value(page, "paused", "later", "g"));
    assertEquals(1, value(page, "backlog_messages", "unread", ""));
  }

  @Test
  void theSeriesAreBoundedAndGoWithTheirQueue() {
    for (int i = 0; i <= Backlog.GROUPS_MAX; i++) {
      client.pop("q", "consumerGroup=g" + i);
    }
    client.push("q", "p", "a");
    var page = pageWith(text -> text.contains("group=\"other\""));
    assertEquals(
        Backlog.GROUPS_MAX + 1,
        page.lines().filter(line -> line.startsWith("queencell_group_backlog")).count());
    client.delete("/api/v1/resources/queues/q");
    pageWith(text -> !text.contains("group=\"g1"));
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
