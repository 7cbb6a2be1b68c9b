package dev.queencell.broker.api.queues;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.SharedEngine;
import dev.queencell.cell.queue.QueueMain;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.SharedService;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests the commands of {@code tools/queue.sh} against the broker's routes. A second tenant has
 * queues of the same names. {@code tests/scripts/commands.bats} runs the script itself, through a
 * proxy.
 */
@Timeout(120)
class QueueScriptIT {
  @RegisterExtension static final SharedService<SharedEngine> BROKER = SharedEngine.OF_JVM;

  private final ApiFixture api = BROKER.get().api();

  private final ApiClient client = api.asNewTenant();
  private final ApiClient neighbour = api.asNewTenant();

  @Test
  void aQueueOfAnyNameIsSearchedPausedResumedAndPurged() throws InterruptedException {
    var name = "Grüße/a\"b&c? +";
    client.push(name, "p", "salt & pepper", "sugar");
    neighbour.push(name, "p", "salt & pepper of another");
    var found = queue(client, "peek", name, "--contains", "t & p");
    assertHas("pending \"salt & pepper\"", found);
    assertFalse(found.contains("sugar") || found.contains("another"), found);

    assertHas(name + " pops,pushes", queue(client, "pause", name, "--pops", "--pushes"));
    var push = Json.object();
    var item = push.putArray("items").addObject().put("queue", name).put("partition", "p");
    item.put("payload", "refused");
    assertHas("queue is paused", client.post("push", push).body());
    queue(client, "resume", name, "--pushes");
    assertHas(name + " 1 2 0 0 pops", queue(client, "list"));
    assertHas("\"deleted\":2", queue(client, "purge", name, "--yes", "--json"));
    queue(client, "resume", name);
    assertHas(name + " 1 0 0 0 -", queue(client, "list"));
    assertHas(name + " 1 1 0 0 -", queue(neighbour, "list"));
  }

  @Test
  void partitionsWithABacklogComeFirstAndAnyOtherIsFoundByName() throws InterruptedException {
    client.push("q", "waiting", "m");
    client.push("q", "done", "m");
    client.popPath("pop/queue/q/partition/done?autoAck=true");

    var first = queue(client, "partitions", "q", "--limit", "1");
    assertHas("waiting 1 0 1 0", first);
    assertFalse(first.contains("done"), first);
    assertHas("done 0 0 1 0", queue(client, "partitions", "q", "--partition", "done"));
  }

  @Test
  void aQueueIsConfiguredAndAMessagePushedPoppedAndAcknowledged() throws InterruptedException {
    assertHas("retryLimit 7", queue(client, "configure", "a b", "--options", "{\"retryLimit\":7}"));
    assertHas("queued t1", queue(client, "push", "a b", "--payload", "[1.10]", "--id", "t1"));
    var popped = queue(client, "pop", "a b", "--group", "__QUEUE_MODE__", "--json");
    assertHas("[1.10]", popped);
    var message = JsonMapper.shared().readTree(popped).at("/messages/0");
    var partitionId = message.get("partitionId").stringValue();
    var lease = message.get("leaseId").stringValue();
    assertHas("a b 1 1 1 0 -", queue(client, "list"));
    assertHas("completed t1", queue(client, "ack", partitionId, "--id", "t1", "--lease", lease));
    assertHas("a b 1 0 0 0 -", queue(client, "list"));
    assertEquals(1, queue(client, "pop", "a b").lines().count());
  }

  @Test
  void aPopLeavesNoDefaultGroupBehind() throws InterruptedException {
    client.push("q", "p", "first", "second");
    var err = new StringWriter();
    assertEquals(2, run(client, new StringWriter(), err, "pop", "q"));
    assertHas("needs --group", err.toString());
    assertHas("'peek'", err.toString());

    client.pop("q", "batch=1&consumerGroup=billing&subscriptionMode=all&autoAck=true");
    assertEquals(2, run(client, new StringWriter(), err, "pop", "q"));
    assertEquals(1, client.getOk("consumer-groups").size());
    assertHas("second", queue(client, "pop", "q", "--group", "billing"));
  }

  @Test
  void aCauseIsReplayedAsTheTableShowsItAndAJobCanBeStopped() throws InterruptedException {
    bury(client, "timeout 30\nat Worker\n");
    bury(client, "timeout 45\nat Worker\n");
    bury(client, "\u001b[2Jno customer");
    bury(neighbour, "timeout 60\nat Worker\n");
    var causes = queue(client, "causes", "orders");
    assertHas("timeout <n> at Worker", causes);
    assertFalse(causes.contains("\u001b"), causes);
    assertHas(
        "done orders 2 2 0",
        queue(client, "replay", "orders", "--cause", "timeout <n> at Worker", "--wait"));

    client.pop("orders", "consumerGroup=audit&subscriptionMode=new");
    queue(client, "pause", "orders", "--pops", "--pushes");
    var started = queue(client, "replay", "orders", "--all-groups", "--json");
    var job = JsonMapper.shared().readTree(started);
    queue(client, "stop", job.get("job").stringValue());
    assertHas("stopped orders 1 0 0", queue(client, "jobs"));
    var letters = queue(client, "letters", "orders");
    assertHas("no customer", letters);
    assertFalse(letters.contains("timeout"), letters);
    assertHas("0 paused p", queue(client, "groups", "orders"));
    assertHas("timeout 60", queue(neighbour, "letters", "orders"));
  }

  private static void bury(ApiClient tenant, String error) {
    tenant.push("orders", "p", UUID.randomUUID().toString());
    var message = tenant.pop("orders", "batch=1").getFirst();
    var ack = Json.object().put("status", "dlq").put("error", error);
    ack.put("transactionId", message.transactionId()).put("partitionId", message.partitionId());
    assertEquals(200, tenant.post("ack", ack).status());
  }

  /** The output of a successful command, with one blank between the cells of a row. */
  private String queue(ApiClient tenant, String... words) throws InterruptedException {
    var out = new StringWriter();
    var err = new StringWriter();
    assertEquals(0, run(tenant, out, err, words), err::toString);
    return out.toString().replaceAll(" +", " ");
  }

  private int run(ApiClient tenant, StringWriter out, StringWriter err, String... words)
      throws InterruptedException {
    var server = List.of("--url=http://127.0.0.1:" + api.port(), "--tenant=" + tenant.tenant());
    var args = Stream.concat(server.stream(), Stream.of(words)).toArray(String[]::new);
    return QueueMain.run(new PrintWriter(out), new PrintWriter(err), args);
  }

  private static void assertHas(String part, String text) {
    assertTrue(text.contains(part), text);
  }
}
