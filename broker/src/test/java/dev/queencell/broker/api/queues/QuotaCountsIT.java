package dev.queencell.broker.api.queues;

import static dev.queencell.broker.StateFixture.fields;
import static dev.queencell.broker.StateFixture.put;
import static dev.queencell.broker.StateFixture.schedule;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.StateCase;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what counts towards a tenant's quotas: row overhead, dead letters, traces and groups. */
@Timeout(120)
class QuotaCountsIT extends StateCase {

  private static final String TEXT = "é".repeat(5_000);

  private final ApiClient client = cell.api.asNewTenant();
  private final ApiClient other = cell.api.asNewTenant();

  private static long counted(ApiClient tenant, String field) {
    return tenant.get("resources/queues").json().get(field).asLong();
  }

  private Message bury(String queue) {
    client.push(queue, "p", "x".repeat(500) + UUID.randomUUID());
    var message = client.pop(queue, "batch=1").getFirst();
    client.ack(message, "dlq");
    return message;
  }

  private static void trace(ApiClient tenant) {
    tenant.push("traced", "p", UUID.randomUUID().toString());
    var message = tenant.pop("traced", "autoAck=true").getFirst();
    var body = message.ids();
    body.putObject("data").put("text", TEXT);
    body.putArray("traceNames").add("one").add("two");
    assertEquals(201, tenant.post("traces", body).status());
  }

  private static long rows(String table, ApiClient tenant) {
    return cell.count("queen.%s WHERE tenant = '%s'".formatted(table, tenant.tenant()));
  }

  @Test
  void deadLettersCountUntilTheyGoInWhicheverWay() {
    var deleted = bury("q");
    long one = counted(client, "deadLetterBytes");
    // The text is both payload and transaction id.
    assertTrue(one > 1_300 && one < 1_400, "bytes of one letter: " + one);
    var retried = bury("q");
    for (var queue : new String[] {"purged", "replayed", "gone"}) {
      bury(queue);
    }
    cell.reload();
    assertEquals(5 * one, counted(client, "deadLetterBytes"));
    assertEquals(0, counted(other, "deadLetterBytes"));
    Await.until("the changes are folded", () -> cell.count("queen.dead_letter_changes") == 0);

    client.delete("messages/%s/%s".formatted(deleted.partitionId(), deleted.transactionId()));
    client.post(
        "messages/%s/%s/retry".formatted(retried.partitionId(), retried.transactionId()),
        Json.object());
    client.delete("dlq?queue=purged");
    client.delete("resources/queues/gone");
    assertEquals(one, counted(client, "deadLetterBytes"));
    cell.reload();
    assertEquals(one, counted(client, "deadLetterBytes"));
    client.post("dlq/replay", Json.object().put("queue", "replayed"));
    Await.until("the job has moved the last letter", () -> counted(client, "deadLetterBytes") == 0);
    Await.until("the deleted queue's letter has gone", () -> cell.count("queen.dead_letters") == 0);
    cell.reload();
    Await.until("no sum is left", () -> cell.count("queen.dead_letter_sums") == 0);
  }

  @Test
  void whatMovesAndFormerOwnersHaveLeftGoes() throws Exception {
    DATABASE.execute(
        """
        INSERT INTO queen.former_partitions
        SELECT gen_random_uuid(), gen_random_uuid(), gen_random_uuid(), now() + days * interval '1 day'
        FROM unnest('{-1,1}'::integer[]) AS days;
        INSERT INTO queen.entry_marks SELECT -n, 0 FROM generate_series(1, 1100) AS n
        """);
    cell.reload();
    Await.until("the expired id has gone", () -> cell.count("queen.former_partitions") == 1);
    assertEquals(1, cell.count("queen.former_partitions WHERE expires_at > now()"));
    Await.until("the oldest marks have gone", () -> cell.count("queen.entry_marks") == 1_000);
    assertEquals(1, cell.count("queen.entry_marks WHERE epoch = -1"));
  }

  @Test
  void tracesCountUntilTheirRetentionEndsOrTheirTenantGoes() throws Exception {
    trace(client);
    long one = counted(client, "traceBytes");
    assertTrue(one > 10_000 && one < 12_000, "bytes of one trace: " + one);
    DATABASE.execute("UPDATE queen.traces SET kept_since = now() - interval '31 days'");
    trace(client);
    trace(other);

    cell.reload();
    Await.until("the old trace has gone", () -> counted(client, "traceBytes") == one);
    assertEquals(1, rows("traces", client));
    assertEquals(2, rows("trace_names", client));

    assertEquals("true", fields(client.delete("system/state").json(), "complete"));
    assertEquals(0, counted(client, "traceBytes"));
    assertEquals(
        0, rows("traces", client) + rows("trace_names", client) + rows("trace_sums", client));
    assertEquals(one, counted(other, "traceBytes"));
    assertEquals(1, rows("traces", other));
  }

  /** Status and code of a request under a limit of two groups; a GET without a body. */
  private static String limited(ApiClient tenant, String path, String body) {
    var response =
        tenant.with("x-queen-max-groups", 2).send(body == null ? "GET" : "POST", path, body);
    return response.status() < 300
        ? "ok"
        : response.status() + " " + fields(response.json(), "code");
  }

  @Test
  void noGroupIsMadeBeyondTheLimitAndThoseThatExistGoOn() {
    client.push("shop.orders", "p", "m");
    client.push("shop.mails", "p", "m");
    client.pop("shop.orders", "consumerGroup=a");
    client.pop("shop.orders", "consumerGroup=b");
    client.pop("awaited", "consumerGroup=a");
    cell.reload();
    assertEquals(3, counted(client, "groups"));

    var refused = "403 quota_exceeded";
    assertEquals(refused, limited(client, "pop/queue/shop.orders?consumerGroup=c", null));
    assertEquals(
        refused, limited(client, "pop/queue/shop.mails/partition/p?consumerGroup=a", null));
    assertEquals(refused, limited(client, "pop/queue/new?consumerGroup=a&wait=true", null));
    assertEquals(refused, limited(client, "pop?namespace=shop&consumerGroup=c", null));
    assertEquals(
        refused, limited(client, "consumer-groups/c/queues/shop.orders/seek", "{\"toEnd\":true}"));
    assertEquals("ok", limited(client, "pop/queue/shop.orders?consumerGroup=a", null));
    assertEquals("ok", limited(client, "pop?namespace=shop&consumerGroup=a", null));
    assertEquals("ok", limited(client, "pop/queue/shop.mails", null));
    assertEquals("ok", limited(other, "pop/queue/shop.orders?consumerGroup=c", null));
    assertEquals(3, counted(client, "groups"));

    client.delete("consumer-groups/a");
    assertEquals("ok", limited(client, "pop/queue/shop.orders?consumerGroup=c", null));
    client.delete("resources/queues/shop.orders");
    assertEquals(0, counted(client, "groups"));
  }

  private long countedBytes() {
    var list = client.get("resources/queues").json();
    return list.get("stateBytes").longValue() + list.at("/queues/0/retainedBytes").asLong(0);
  }

  private static long tableBytes() {
    return DATABASE.number(
        "SELECT sum(pg_total_relation_size(oid)) FROM pg_class WHERE relkind = 'r'"
            + " AND relname ~ '^(segments_|transaction_hashes_|entries$)'");
  }

  private void store(String what, int count) {
    var ids = Stream.generate(() -> UUID.randomUUID().toString()).limit(count).toList();
    var operations =
        ids.stream()
            .map(id -> what.equals("kv") ? put(id, "1", "") : schedule(id, 600_000, "x"))
            .toList();
    if (what.equals("push")) {
      client.push("q", "p", ids.toArray(String[]::new));
    } else {
      var body = operations.toString();
      assertEquals(200, client.post("/api/v1/" + what, body).status());
    }
  }

  @ParameterizedTest
  @CsvSource({"push, 1000, 1", "push, 50, 100", "kv, 20, 100", "timers, 20, 100"})
  void smallThingsCountWhatTheyTakeInPostgres(String what, int calls, int each) throws Exception {
    long before = tableBytes();
    for (int i = 0; i < calls; i++) {
      store(what, each);
    }

    long taken = tableBytes() - before;
    long counted = countedBytes();
    System.out.printf(
        "%s %d x %d: %d bytes counted, %d taken%n", what, calls, each, counted, taken);
    assertEquals(1, (double) taken / counted, 0.35, counted + " bytes counted took " + taken);
    cell.reload();
    assertEquals(counted, countedBytes());
  }
}
