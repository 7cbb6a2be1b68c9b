package dev.queencell.broker.writer.residency;

import static dev.queencell.broker.StateFixture.fields;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.StateCase;
import dev.queencell.broker.StateFixture;
import dev.queencell.broker.writer.WriterMemory;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests the API for tenants that are unloaded, fail to load, or find memory full. */
@Timeout(120)
class UnloadedTenantsIT extends StateCase {

  private final ApiClient client = cell.api.asNewTenant();

  private void unload() {
    Await.until(
        "the tenant has left", () -> WriterMemory.unload(cell.engine.calls(), client.tenant()));
  }

  private long rows(String table) {
    return cell.count("queen.%s WHERE tenant = '%s'".formatted(table, client.tenant()));
  }

  private JsonNode inventory() {
    var body = "{\"tenants\":[\"%s\"]}".formatted(client.tenant());
    return cell.api.post("/internal/api/inventory", body).json().get("tenants").get(0);
  }

  private List<JsonNode> figuresOfTheCell() {
    var overview = cell.api.get("resources/overview").json();
    var backlog =
        cell.api
            .get("system/backlogs")
            .json()
            .get("tenants")
            .valueStream()
            .filter(row -> row.get("tenant").asString().equals(client.tenant().toString()));
    return List.of(
        inventory(),
        overview.get("queues"),
        overview.get("partitions"),
        overview.get("messages"),
        backlog.findFirst().orElseThrow().get("backlog"));
  }

  @Test
  void inventoryAndSumsAreTheSameWithoutTheTenantAndDoNotLoadIt() {
    client.push("jobs", "p", "a", "b", "c");
    client.push("unread", "p", "d");
    client.ack(client.pop("jobs", "batch=1").getFirst(), "dlq");
    client.pop("jobs", "batch=2&autoAck=true");
    inventory();
    var before = figuresOfTheCell();

    unload();
    assertEquals(before, figuresOfTheCell());
    cell.reload();
    Await.until("the other tenants are loaded", () -> before.equals(figuresOfTheCell()));
    assertEquals(1, rows("absent_tenants"));
  }

  @Test
  void theCellsStatusCountsTheLeasesAndBacklogsOfAnUnloadedTenant() {
    client.push("jobs", "p", "a", "b", "c");
    client.push("unread", "p", "d");
    client.pop("jobs", "batch=2&leaseSeconds=3600");
    // Other tests' leases may expire meanwhile, so one undisturbed round is enough.
    Await.until(
        "unloading leaves the status as it is",
        () -> {
          client.get("resources/queues");
          var before = statusOfTheCell();
          unload();
          return before.equals(statusOfTheCell());
        });
  }

  private List<JsonNode> statusOfTheCell() {
    var status = cell.api.get("status").json();
    return List.of(status.get("queues"), status.get("messages"), status.get("leases"));
  }

  @Test
  void callsThatNameAPartitionByItsIdLoadTheTenant() {
    client.push("jobs", "p", "a", "b");
    var dead = client.pop("jobs", "batch=1").getFirst();
    client.ack(dead, "dlq");
    var done = client.pop("jobs", "batch=1").getFirst();
    client.ack(done, "completed");

    unload();
    var again = client.ack(done.transactionId(), done.partitionId(), null, "completed");
    assertTrue(again.toString().contains("\"success\":true"), again.toString());

    unload();
    var trace = done.ids();
    trace.putObject("data");
    assertEquals(201, client.post("traces", trace).status());

    unload();
    var address = "/api/v1/messages/%s/%s".formatted(dead.partitionId(), dead.transactionId());
    assertEquals(200, client.delete(address).status());
    assertEquals(0, client.get("resources/queues").json().get("deadLetterBytes").asLong());
  }

  @Test
  void formerPartitionIdsAreLoadedAndChargedWithTheirTenant() {
    client.push("jobs", "p", "a");
    var done = client.pop("jobs", "autoAck=true").getFirst();
    long without = WriterMemory.chargedBytes(cell.engine.calls(), client.tenant());
    DATABASE.rows(
        """
        INSERT INTO queen.former_partitions
        SELECT '%s', (lpad(to_hex(n %% 300), 12, '0') || '80008' || lpad(to_hex(n), 15, '7'))::uuid,
          CASE n WHEN 1000 THEN '%s' ELSE gen_random_uuid() END, now() + interval '1 day'
        FROM generate_series(256, 1255) n RETURNING 1
        """
            .formatted(client.tenant(), done.partitionId()));
    var former = "00000000-0064-8000-8777-7777777773e8";

    unload();
    var again = client.ack(done.transactionId(), former, null, "completed");
    assertTrue(again.toString().contains("\"success\":true"), again.toString());
    long charged = WriterMemory.chargedBytes(cell.engine.calls(), client.tenant());
    assertEquals(32_000, (double) (charged - without), 32_000 / 8.0);

    for (boolean inNewTerm : List.of(false, true)) {
      unload();
      assertEquals(0, WriterMemory.chargedBytes(cell.engine.calls(), client.tenant()));
      if (inNewTerm) {
        cell.reload();
      }
      var present = cell.engine.calls().presentPartition(client.tenant(), UUID.fromString(former));
      assertEquals(done.partitionId(), present.toString());
    }
  }

  private static void setTimer(ApiClient tenant) {
    var body = Json.object();
    body.putArray("operations")
        .addObject()
        .put("op", "schedule")
        .put("queue", "later")
        .put("timerKey", "k")
        .put("txn", "t")
        .put("delayMs", 0)
        .put("payload", "MQ==");
    assertEquals(200, tenant.post("timers", body).status());
  }

  @Test
  void aTimerFiresWhileTheLoadOfAnotherTenantWithADueTimerHangs() throws SQLException {
    var other = cell.api.asNewTenant();
    other.push("jobs", "p", "theirs");
    client.push("jobs", "p", "a");
    client.pop("jobs", "autoAck=true");
    client.post("system/kv-timers", Json.object().put("timersFire", false));
    setTimer(client);
    unload();
    try (var session = DATABASE.connect();
        var statement = session.createStatement()) {
      // Only a load reads this table.
      session.setAutoCommit(false);
      statement.execute("LOCK TABLE queen.dead_letter_sums");
      other.post("system/kv-timers", Json.object().put("timersFire", true));
      Await.until("the load waits", () -> cell.count("pg_locks WHERE NOT granted") > 0);
      setTimer(other);
      assertEquals(1, other.pop("later", "autoAck=true&wait=true&timeout=10000").size());
      assertEquals(1, rows("absent_tenants"));
    }
    assertEquals(1, client.pop("later", "autoAck=true&wait=true&timeout=10000").size());
  }

  private void charge(long moreBytes) {
    WriterMemory.charge(cell.engine.calls(), client.tenant(), moreBytes);
  }

  private static void assertRefused(int status, String code, ApiResponse response) {
    assertEquals(status + " " + code, response.status() + " " + fields(response.json(), "code"));
    assertNotNull(response.header("Retry-After"));
    // With this header, a proxy would take the broker to be away for all tenants.
    assertNull(response.header(HttpProblem.DONE_HEADER));
  }

  private void assertSqsIsUnavailable() {
    var response = client.sqs("CreateQueue", "{'QueueName':'new'}");
    assertEquals(503, response.status(), response.body());
    assertEquals("ServiceUnavailable;Receiver", response.header("x-amzn-query-error"));
  }

  @Test
  void aFullMemoryRefusesWhatIsNewOnEveryKindOfRoute() {
    client.push("jobs", "p", "a", "b");
    // The lease keeps the tenant in memory.
    var leased = client.pop("jobs", "batch=1&leaseSeconds=600").getFirst();
    var accounting = cell.engine.calls().term().budgets().accounting();
    long ballast = accounting.capacity() - accounting.capacity() / 100;
    var item = "{'queue':'jobs','partition':'%s','payload':1}";
    var fresh = item.formatted("new");
    var transaction = "{'operations':[{'type':'push','items':[" + fresh + "]}]}";
    var yearly =
        "[{'op':'schedule','queue':'q','timerKey':'k','cron':'0 0 1 1 *','payload':'MQ=='}]";
    charge(ballast);
    try {
      assertRefused(507, "memory_full", client.post("push", "{'items':[" + fresh + "]}"));
      assertRefused(507, "memory_full", client.get("pop/queue/jobs?consumerGroup=g"));
      assertRefused(507, "memory_full", client.post("configure", "{'queue':'new'}"));
      assertRefused(507, "memory_full", client.post("transaction", transaction));
      assertRefused(507, "memory_full", client.post("timers", yearly));
      assertSqsIsUnavailable();

      var mixed = client.post("push", "{'items':[%s,%s]}".formatted(fresh, item.formatted("p")));
      assertEquals(201, mixed.status());
      assertEquals(List.of("failed", "queued"), mixed.json().findValuesAsString("status"));
      assertTrue(mixed.body().contains("memory_full"), mixed.body());
      assertTrue(client.ack(leased, "completed").get("success").asBoolean());
    } finally {
      charge(-ballast);
    }
    client.push("jobs", "new", "c");
  }

  @Test
  void theSummaryOfADeletedTenantGoesAndDoesNotComeBack() {
    client.push("jobs", "p", "a");
    unload();
    assertEquals(1, rows("absent_tenants"));

    assertEquals(200, client.delete("resources/queues/jobs").status());
    unload();

    assertEquals(0, rows("absent_tenants"));
    assertFalse(QueueCalls.tenants(cell.engine.calls().term()).contains(client.tenant()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTenantThatCannotBeLoadedIsRefusedAloneAndCanBeDeleted(boolean hasSummary) {
    var other = cell.api.asNewTenant();
    other.push("jobs", "p", "theirs");
    client.push("jobs", "p", "a");
    DATABASE.rows(
        "UPDATE queen.queues SET options = '{\"leaseTime\":[]}' WHERE tenant = '%s' RETURNING id"
            .formatted(client.tenant()));
    if (hasSummary) {
      unload();
    } else {
      cell.reload();
    }

    for (var refused :
        List.of(
            client.get("resources/queues"),
            client.get("pop/queue/jobs"),
            client.post("push", "{'items':[{'queue':'jobs','payload':1}]}"),
            client.post("kv", "[" + StateFixture.put("k", "1", "") + "]"),
            client.post("timers", "[" + StateFixture.schedule("t", 0, "text") + "]"),
            client.delete("system/state"))) {
      assertRefused(503, "not_loaded", refused);
    }
    assertSqsIsUnavailable();
    assertEquals(1, rows("queues"));

    assertEquals(200, other.delete("system/state?force=true").status());
    assertEquals(List.of("theirs"), Message.texts(other.pop("jobs", "autoAck=true")));
    assertEquals(200, client.delete("system/state?force=true").status());
    assertEquals(0, client.get("resources/queues").json().get("queues").size());
    assertEquals(0, rows("queues") + rows("absent_tenants"));
  }
}
