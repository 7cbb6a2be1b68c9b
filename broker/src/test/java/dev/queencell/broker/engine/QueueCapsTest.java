package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.api.plan.PlanLimit;
import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.features.timers.TimerBatch;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests the limits on the number of queues and partitions. A destination is written as {@code
 * queue/partition}.
 */
class QueueCapsTest {
  private static final String QUEUES = "max_queues = 2";
  private static final String PARTITIONS = "max_partitions_per_queue = 2";

  private final EngineFixture cell = EngineFixture.simulated(1 << 20);
  private QueueCaps caps = QueueCaps.enforced(2, 2);

  @AfterEach
  void close() {
    cell.close();
  }

  private void push(String... destinations) {
    var items =
        Stream.of(destinations)
            .map(to -> to.split("/", 2))
            .map(to -> new PushItem(to[0], to[1], null, null, Slice.utf8("\"m\"")))
            .toList();
    items.forEach(item -> cell.neighbour.push(item.queue(), item.partition()));
    for (var outcome : cell.engine.push(TENANT, items, caps)) {
      assertEquals(PushOutcome.Status.QUEUED, outcome.status());
    }
  }

  private void schedule(String queue, String partition, String key) {
    var operation = Json.object().put("op", "schedule").put("partition", partition);
    timer(queue, key, operation.put("delayMs", 86_400_000).put("txn", key).put("payload", "MQ=="));
  }

  private void cancel(String queue, String key) {
    timer(queue, key, Json.object().put("op", "cancel"));
  }

  private void timer(String queue, String key, ObjectNode operation) {
    var fields = Fields.of(Json.bytes(operation.put("queue", queue).put("timerKey", key)));
    var batch = new TimerBatch(TENANT, Grants.ALL, null, 0, List.of(fields));
    assertTrue(new TransactionCalls(cell.engine.calls()).transact(TENANT, batch, caps));
  }

  private static void assertRefused(String text, Executable request) {
    var refusal = assertThrows(HttpProblem.class, request);
    assertEquals("quota_exceeded", refusal.code());
    assertTrue(refusal.getMessage().contains(text), refusal.getMessage());
  }

  @Test
  void aCapOfTwoMeansTwoAlsoAfterARestart() {
    push("q/a", "q/b", "q/a", "r/a");
    cell.restart();
    assertRefused(PARTITIONS, () -> push("q/c"));
    assertRefused(QUEUES, () -> push("s/a"));
    assertRefused(
        QUEUES,
        () ->
            cell.engine.configure(
                TENANT, new QueueSettings("s", null, null, Json.object(), false), caps));
    push("r/b");
  }

  @Test
  void aRefusedPushCreatesNothing() {
    assertRefused(PARTITIONS, () -> push("q/a", "q/b", "q/c"));
    assertRefused(QUEUES, () -> push("q/a", "r/a", "s/a"));
    push("t/a", "u/a");
  }

  @Test
  void whatExistsKeepsWorkingUnderALoweredCap() {
    push("q/a", "q/b", "r/a");
    caps = QueueCaps.enforced(0, 0);
    push("q/a", "q/b", "r/a");
  }

  @Test
  void aNameThatWasOnlyPoppedIsNoQueue() throws Exception {
    cell.pop("awaited", 1);
    push("q/a", "r/a");
    assertRefused(QUEUES, () -> push("awaited/a"));
  }

  @Test
  void aPartitionCountsUntilEveryGroupHasCompletedItAndAgainFromItsNextPush() throws Exception {
    for (int i = 0; i < 10; i++) {
      push("q/a" + i, "q/b" + i);
      assertEquals(1, cell.pop(EngineFixture.request("q", null, "slow", 1)).size());
      consume(PopRequest.QUEUE_MODE);
      assertRefused("group \"slow\" lags", () -> push("q/c"));
      cell.seek("slow", "q", null, null);
    }

    push("q/a0", "q/b0");
    assertRefused(PARTITIONS, () -> push("q/c"));
    push("q/a1");
  }

  private void consume(String group) throws Exception {
    cell.pop(
        PopRequests.plain(TENANT, "q", null, null, null, group, 100, 100, true, 0, 0, false, null));
  }

  @Test
  void aReplayRefusesNoProducerAlsoAfterARestart() throws Exception {
    for (int i = 0; i < 3; i++) {
      push("q/a" + i, "q/b" + i);
      consume(PopRequest.QUEUE_MODE);
    }
    assertEquals(1, cell.pop(EngineFixture.request("q", null, "audit", 1)).size());
    cell.restart();

    push("q/c", "q/d");
  }

  @Test
  void theQueueOfATimerCountsUntilTheTimerIsCancelled() {
    schedule("q", "a", "k");
    schedule("r", "a", "k");
    cell.restart();
    assertRefused(QUEUES, () -> push("s/a"));
    assertRefused(QUEUES, () -> schedule("s", "a", "k"));
    push("q/a");
    cancel("r", "k");
    push("s/a");
    assertRefused(QUEUES, () -> push("r/a"));
  }

  @Test
  void thePartitionOfATimerCountsOnceUntilTheTimerNamesAnother() {
    schedule("q", "a", "k");
    schedule("q", "a", "l");
    push("q/a");
    schedule("q", "b", "m");
    assertRefused(PARTITIONS, () -> push("q/c"));
    schedule("q", "a", "m");
    push("q/c");
    assertRefused(PARTITIONS, () -> schedule("q", "b", "m"));
  }

  @Test
  void aTimerBehindThousandsOfOthersCounts() {
    for (int i = 0; i < 2_001; i++) {
      schedule("q", "a", "k" + i);
    }
    schedule("q", "b", "last");
    cell.restart();
    assertRefused(PARTITIONS, () -> push("q/c"));
    push("q/b");
    assertTrue(cell.engine.shares().timerNameBytes.get() > 0, "the heap plan counts the names");
  }

  @Test
  void shadowModeReportsTheCapAndStoresThePush() {
    caps = QueueCaps.of(Map.of(PlanHeaders.SHADOW_QUEUES_MAX, "1")::get);
    push("q/a");
    assertNull(caps.exceeded());
    push("r/a");
    assertEquals(PlanLimit.MAX_QUEUES, caps.exceeded());
  }

  @Test
  void aHeaderOfShadowModeLiftsNoEnforcedCap() {
    caps =
        QueueCaps.of(Map.of(PlanHeaders.SHADOW_QUEUES_MAX, "9", PlanHeaders.QUEUES_MAX, "2")::get);
    assertRefused(QUEUES, () -> push("q/a", "r/a", "s/a"));
  }
}
