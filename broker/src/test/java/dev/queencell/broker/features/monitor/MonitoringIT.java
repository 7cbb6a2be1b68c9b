package dev.queencell.broker.features.monitor;

import static dev.queencell.broker.StateFixture.fields;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.StateFixture;
import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.writer.WriterMemory;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests a tenant's incident reports and metrics, also while the tenant is unloaded from memory. */
@Timeout(120)
class MonitoringIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.withClocksApart();

  private static final SkippingHost HOST = new SkippingHost();
  private static StateFixture cell;

  private final ApiClient client = cell.tenant();
  private final ApiClient wire = cell.api.as(client.tenant());

  @BeforeAll
  static void open() {
    cell = new StateFixture(DATABASE, new Shares(Shares.RESPONSE_BYTES), HOST);
  }

  @AfterAll
  static void close() {
    cell.close();
  }

  @Test
  void aDeadConsumerOfAnUnloadedTenantIsAnIncidentUntilItsBacklogIsDone() {
    wire.push("jobs", "p", "a", "b", "c");
    wire.push("unread", "p", "d");
    wire.pop("jobs", "batch=1&autoAck=true");
    pass(1);
    assertEquals(List.of(), incidents());
    assertTrue(client.getOk("system/incidents").get("recheckInSeconds").intValue() <= 241);

    pass(5);
    var loaded = signals();
    Await.until(
        "the tenant is unloaded", () -> WriterMemory.unload(cell.engine.calls(), client.tenant()));
    assertEquals("3 true", fields(loaded, "backlog", "unattended"));
    assertEquals(loaded, signals());
    assertEquals(List.of("stalled_group jobs __QUEUE_MODE__ no_consumer 2"), incidents());
    assertTrue(
        client.getOk("system/incidents").get("recheckInSeconds").isNull(), "no further load");

    wire.pop("jobs", "batch=2&autoAck=true");
    assertEquals(List.of(), incidents());
  }

  @Test
  void theRecoveryOfAGroupIsSignalledBesideAnAbandonedGroup() {
    wire.push("jobs", "p", "a", "b", "c");
    var pop = "subscriptionMode=all&autoAck=true&consumerGroup=";
    wire.pop("jobs", pop + "abandoned&batch=1");
    wire.pop("jobs", pop + "billing&batch=1");
    pass(6);
    assertEquals("2 4", fields(signals(), "backlog", "backlogOfAllGroups"));
    Await.until(
        "the tenant is unloaded", () -> WriterMemory.unload(cell.engine.calls(), client.tenant()));
    assertEquals("2 4", fields(signals(), "backlog", "backlogOfAllGroups"));

    wire.pop("jobs", pop + "billing&batch=2");
    assertEquals("2 2", fields(signals(), "backlog", "backlogOfAllGroups"));
  }

  @Test
  void deadLettersAreAnIncidentForADay() {
    wire.push("jobs", "p", "a");
    wire.ack(wire.pop("jobs", "batch=1").getFirst(), "dlq");
    assertEquals(List.of("dead_letters jobs null null 1"), incidents());
    assertEquals(0, cell.tenant().getOk("system/incidents").get("incidents").size());
    pass(24 * 60 + 1);
    assertEquals(List.of(), incidents());
  }

  @Test
  void aScheduleIsAnIncidentFromItsThirdSkipInARowUntilItsNextRun() {
    client.postOk(
        "timers",
        "[{'op':'schedule','queue':'q','timerKey':'s','cron':'0 * * *"
            + " *','overlap':'skip','payload':'MQ=='}]");
    for (int run = 0; run < 4; run++) {
      assertEquals(List.of(), incidents());
      awaitNextRun();
    }
    assertTrue(signals().get("lastSkipMicros").longValue() > 0);
    cell.reload();
    assertEquals(
        List.of("skipping_schedule q s no consumer group has read the previous run 3"),
        incidents());

    wire.pop("q", "autoAck=true");
    awaitNextRun();
    wire.pop("q", "autoAck=true");
    assertEquals(List.of(), incidents());
    client.delete("timers/q/s").ok();
  }

  @Test
  void aScrapeHasTheCallersQueuesAlone() {
    cell.api.asNewTenant().push("theirs", "p", "x");
    wire.push("jobs", "p", "a", "b", "c");
    wire.ack(wire.pop("jobs", "batch=1&subscriptionMode=all").getFirst(), "dlq");
    pass(100);
    assertLinesMatch(
        List.of(
            "queencell_queue_backlog_messages{queue=\"jobs\"} 2.0",
            "queencell_queue_dead_letters{queue=\"jobs\"} 1.0",
            "queencell_group_backlog_messages{group=\"__QUEUE_MODE__\",queue=\"jobs\"} 2.0",
            "queencell_group_oldest_age_seconds.* 6\\d{3}\\.0",
            "queencell_metrics_omitted{kind=\"queue\"} 0.0",
            "queencell_metrics_omitted{kind=\"group\"} 0.0"),
        wire.get("metrics").body().lines().filter(line -> !line.startsWith("#")).toList());
  }

  private void awaitNextRun() {
    var next = client.getOk("timers/q/s").at("/nextRuns/0");
    HOST.skip(
        cell.engine,
        Duration.between(HOST.instant(), Instant.parse(next.asString())).plusSeconds(1));
    Await.until(
        "the run is over", () -> !client.getOk("timers/q/s").at("/nextRuns/0").equals(next));
  }

  private static void pass(int minutes) {
    HOST.skip(cell.engine, Duration.ofMinutes(minutes));
  }

  private List<String> incidents() {
    return client
        .getOk("system/incidents")
        .get("incidents")
        .valueStream()
        .map(one -> fields(one, "kind", "queue", "name", "reason", "count"))
        .toList();
  }

  private JsonNode signals() {
    return client
        .getOk("system/backlogs")
        .get("tenants")
        .valueStream()
        .filter(row -> row.get("tenant").asString().equals(client.tenant().toString()))
        .findFirst()
        .orElseThrow();
  }
}
