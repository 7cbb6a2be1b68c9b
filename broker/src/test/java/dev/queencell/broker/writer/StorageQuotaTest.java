package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.COMPLETED;
import static dev.queencell.broker.engine.AckStatus.DLQ;
import static dev.queencell.broker.engine.AckStatus.FAILED;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.GroupCommands.Outcome;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.engine.Transactions;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.admin.Inventories;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the storage quota rejects requests and, when far exceeded, also the copies of messages
 * that the broker makes itself.
 */
class StorageQuotaTest {
  private static final long GIB = 1L << 30;
  private static final long QUOTA = 2 * GIB;
  private static final QueueCaps CAPS =
      QueueCaps.of(Map.of(PlanHeaders.RETAINED_BYTES_MAX, Long.toString(QUOTA))::get);

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue = new SimulatedQueue(simulation, UUID.randomUUID(), "q");

  @BeforeEach
  void nameThePlan() {
    limit(QUOTA);
  }

  private void limit(long bytesMax) {

    var plan = TenantLimits.parse("{\"max_retained_bytes\":%d}".formatted(bytesMax));
    simulation.engine().calls().admit(queue.tenant(), plan);
  }

  @AfterEach
  void close() {
    simulation.close();
  }

  /** Changes what the tenant stores beside its queues, and lets the broker measure again. */
  private void store(long moreBytes) {
    var tenant = queue.tenant();
    simulation.engine().calls().tell(tenant, w -> w.tenants.addTraceBytes(tenant, moreBytes));
    simulation.pass(Duration.ofSeconds(1));
  }

  private List<Received> pop() {
    return queue.pop(1);
  }

  /** The text of the refusal of a push through a proxy; null if the push is accepted. */
  private String push(String text) {
    var item = new PushItem("q", "p", null, null, Slice.utf8(text), null, 0, null);
    try {
      simulation.engine().push(queue.tenant(), List.of(item), CAPS);
      return null;
    } catch (HttpProblem refusal) {
      assertEquals("storage_quota_exceeded", refusal.code());
      return refusal.getMessage();
    }
  }

  @Test
  void pushesAreRefusedWhileTheLastMeasurementHasReachedTheQuota() {
    store(QUOTA - 10);
    assertNull(push("crosses the quota"));
    store(0);
    assertTrue(push("refused").contains("traces 2 GiB"));
    queue.push("direct");
    var stored = new QueueCalls(simulation.engine().calls());
    store(QUOTA - stored.storedBytes().get(queue.tenant()));
    assertNotNull(push("refused"));
    store(-1);
    assertNull(push("accepted"));

    assertEquals(List.of("crosses the quota", "direct", "accepted"), texts(queue.pop(9)));
  }

  /** Acknowledges a message and pushes a result, in one transaction through a proxy. */
  private Transactions.Outcome commit(AckItem ack, int resultBytes) {
    var result = new PushItem("results", "p", null, null, Slice.utf8("x".repeat(resultBytes)));
    var operations =
        List.<Transactions.Operation>of(
            new Transactions.Ack(PopRequest.QUEUE_MODE, ack),
            new Transactions.Push(result, null, false, false));
    var request = new Transactions.Request(queue.tenant(), operations, List.of(), CAPS);
    return WriterCalls.joined(
        new TransactionCalls(simulation.engine().calls()).submit(request, List.of()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared"})
  void aTransactionThatCompletesALeasedMessageMayUseHalfOfTheMargin(String delivery) {
    queue.configure("'delivery':'%s'".formatted(delivery)).push("a", "b");
    store(QUOTA + GIB / 2 - 150_000);
    assertNotNull(push("refused"));
    var first = SimulatedQueue.item(pop().getFirst(), COMPLETED);
    assertNull(commit(first, 100_000).reason());

    var second = SimulatedQueue.item(pop().getFirst(), COMPLETED);

    assertThrows(HttpProblem.class, () -> commit(second, 100_000));
    assertEquals(Transactions.Reason.ACK_REJECTED, commit(first, 1).reason());
    assertNull(commit(second, 1).reason());
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared"})
  void neitherAFailureNorAnExpiredLeaseOpensTheMargin(String delivery) {
    queue.configure("'delivery':'%s','leaseTime':10".formatted(delivery)).push("a");
    store(QUOTA);
    var message = pop().getFirst();
    assertThrows(HttpProblem.class, () -> commit(SimulatedQueue.item(message, FAILED), 1));
    simulation.pass(Duration.ofSeconds(11));

    var own = SimulatedQueue.item(message, COMPLETED);
    var late =
        new AckItem(
            own.transactionId(), own.partitionId(), COMPLETED, null, null, false, -1, -1, null);

    assertThrows(HttpProblem.class, () -> commit(late, 1));
    assertEquals(List.of("a"), texts(pop()));
  }

  @Test
  void aRequestThatNeedsNoCommitIsRefusedOnceAMeasurementHasReachedTheQuota() {
    Executable check = () -> simulation.engine().requireStorage(queue.tenant(), CAPS);
    store(QUOTA - 1);
    assertDoesNotThrow(check);
    assertDoesNotThrow(check);

    store(1);
    assertDoesNotThrow(check, "this request only starts the measurement");
    assertThrows(HttpProblem.class, check);
    store(0);
    assertThrows(HttpProblem.class, check);
    assertThrows(HttpProblem.class, check, "by the same measurement");
    store(-1);
    assertDoesNotThrow(check);
  }

  @Test
  void moveTasksStopAboveTheQuotaAndTheStateOfStreamsAGibibyteLater() {
    var tenant = queue.tenant();
    var calls = simulation.engine().calls();
    BooleanSupplier isOver =
        () -> calls.onWriter(tenant, w -> w.appends.quota().isAboveShare(tenant, 1));
    Executable storeState =
        () ->
            EngineResults.await(
                calls
                    .termNow()
                    .tell(tenant, w -> w.appends.quota().requireForStreamState(tenant, CAPS)));

    store(QUOTA);
    assertFalse(isOver);
    store(GIB);
    assertTrue(isOver);
    assertDoesNotThrow(storeState);
    store(1);
    assertThrows(HttpProblem.class, storeState);
  }

  @Test
  void theRowsOfPartitionsAreNoCompletedMessages() {
    var plan = TenantLimits.parse("{\"max_partitions_per_queue\":1}");
    var calls = simulation.engine().calls();
    calls.admit(queue.tenant(), plan);
    List.of("a", "b", "c").forEach(partition -> queue.pushTo(partition, 0, "1"));

    var held = calls.onWriter(queue.tenant(), w -> w.inventories.holdingsOf(queue.tenant()));

    assertEquals(List.of(0L, 2 * 768L), List.of(held.completedBytes(), held.partitionBytes()));
    assertTrue(held.inWords().endsWith("unused for dedupWindowSeconds"), held.inWords());
  }

  @ParameterizedTest
  @CsvSource({"pro, 1, 5000", "pro, 100, 10000", "free, 3, 3000", "own, 1, 2000"})
  void anOverrideOfTheStorageIncludesNoFewerPartitionsThanThePlan(
      String plan, long quotaGib, int included) {
    var json = Json.object().put("plan", plan).put("max_retained_bytes", quotaGib * GIB);
    json.put("max_partitions_per_queue", QueueCaps.BEYOND_STORAGE);
    assertEquals(included, TenantLimits.parse(json.toString()).includedPartitions());
  }

  @Test
  void aSummaryWithoutTheBytesOfPartitionsIsRead() {
    assertEquals(
        new Inventories.Size("q", 1, 2, 3, 4, 5, 0),
        Json.mapper().readValue("[\"q\",1,2,3,4,5]", Inventories.Size.class));
  }

  @Test
  void messagesCountByTheirStoredSize() {
    store(QUOTA - 100_000);
    for (int i = 0; i < 5; i++) {
      assertNull(push("x".repeat(100_000)));
      store(0);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared"})
  void anAcknowledgementMakesDeadLettersUntilTheTenantIsFarOver(String delivery) {
    queue.configure("'delivery':'%s'".formatted(delivery)).push("a", "b");
    store(QUOTA + GIB / 2);
    assertTrue(queue.ack(pop().getFirst(), DLQ).deadLettered());
    store(GIB / 2);

    var message = pop().getFirst();

    assertEquals(AckOutcome.refused(AckOutcome.DLQ_REJECTED), queue.ack(message, DLQ));
    assertTrue(queue.ack(message, COMPLETED).success());
    assertEquals(1, queue.view().deadLetters());
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared"})
  void aMessageWhoseLastLeaseExpiresComesAgainUntilThereIsCapacity(String delivery) {
    queue.configure("'delivery':'%s','leaseTime':10".formatted(delivery));
    queue.configure("'retryLimit':0,'retryLimitCounts':'deliveries'").push("a");
    store(GIB + QUOTA);
    pop();
    simulation.pass(Duration.ofSeconds(11));
    assertEquals(List.of("a"), texts(pop()));

    store(-GIB);
    simulation.pass(Duration.ofSeconds(11));

    assertEquals(1, queue.view().deadLetters());
  }

  @Test
  void aSmallQuotaHasASmallMarginAndEachCopyCountsAtOnce() {
    limit(16 << 20);
    var text = "x".repeat(100_000);
    queue.push(text, text, text);
    store((32 << 20) - queue.view().retainedBytes() - 150_000);

    var filed = Stream.generate(() -> queue.ack(pop().getFirst(), DLQ).deadLettered()).limit(3);

    assertEquals(List.of(true, true, false), filed.toList());
  }

  @Test
  void whatAnUnloadedTenantStoresCountsWhileItIsAwayAndWhenItComesBack() {
    limit(16 << 20);
    var text = "x".repeat(100_000);
    queue.push(text, text);
    assertTrue(queue.ack(pop().getFirst(), DLQ).deadLettered());
    var stored = new QueueCalls(simulation.engine().calls());
    store((32 << 20) + 1 - stored.storedBytes().get(queue.tenant()));

    simulation.unload(queue.tenant());

    assertEquals((32 << 20) + 1, stored.storedBytes().get(queue.tenant()));
    assertFalse(simulation.isResident(queue.tenant()));
    assertEquals(AckOutcome.refused(AckOutcome.DLQ_REJECTED), queue.ack(pop().getFirst(), DLQ));
  }

  @Test
  void aMessageStaysOutOfItsDeadLetterQueueUntilThereIsCapacity() {
    var dead = new SimulatedQueue(simulation, queue.tenant(), "dead").configure("");
    var redrive =
        new MessageLimits.Redrive(
            "dead", 1, one -> new PushItem("dead", "p", null, null, one.payload(), null, 0, null));
    var limits = new MessageLimits(PlanHeaders.NO_LIMIT, 0, false, redrive);
    queue.configure("'delivery':'shared'").push("a");
    queue.pop(1, null, limits);
    store(GIB + QUOTA);
    assertEquals(List.of("a"), texts(queue.pop(1, null, limits)));

    store(-GIB);

    assertEquals(List.of(), queue.pop(1, null, limits));
    assertEquals(List.of("a"), texts(dead.pop(1)));
  }

  @Test
  void aPersonMakesNoDeadLetterUntilThereIsCapacity() {
    var calls = simulation.engine().calls();
    queue.push("a");
    pop();
    var cursor = new CursorKey(queue.tenant(), PopRequest.QUEUE_MODE, "q", "p");
    store(GIB + QUOTA);
    assertEquals(Outcome.OVER_QUOTA, new GroupCalls(calls).deadLetter(cursor, 0, "by hand"));

    store(-GIB);

    assertEquals(Outcome.DONE, new GroupCalls(calls).deadLetter(cursor, 0, "by hand"));
  }
}
