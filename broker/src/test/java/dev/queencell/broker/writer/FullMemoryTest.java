package dev.queencell.broker.writer;

import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.SqsCommands;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.engine.Transactions;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.SqsOptions;
import dev.queencell.broker.writer.calls.SqsCalls;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/**
 * Tests that a full memory budget rejects new queues, groups and partitions, while existing ones
 * keep working.
 */
class FullMemoryTest {
  private static final long LEDGER_BYTES = 125_000;
  private static final int NO_LIMIT = PlanHeaders.NO_LIMIT;

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final UUID tenant = new UUID(1, 1);
  private final SimulatedQueue jobs = new SimulatedQueue(simulation, tenant, "jobs");

  FullMemoryTest() {
    simulation.restartWithLedger(LEDGER_BYTES);
  }

  @AfterEach
  void close() {
    simulation.close();
  }

  private WriterCalls calls() {
    return simulation.engine().calls();
  }

  private static PushItem item(String queue, String partition) {
    return new PushItem(queue, partition, null, null, Slice.utf8("m"));
  }

  private PushOutcome.Failure push(UUID owner, PushItem item) {
    return simulation.engine().push(owner, List.of(item)).getFirst().failure();
  }

  private int fill(UUID owner) {
    return simulation.fillLedger(owner, "ballast");
  }

  private UUID capped(int number) {
    var owner = new UUID(2, number);
    calls().admit(owner, TenantLimits.parse("{\"max_partitions_per_queue\":1000000}"));
    return owner;
  }

  private PopResult pop(String queue, String partition, String namespace, String group) {
    var request =
        PopRequests.plain(
            tenant, queue, partition, namespace, null, group, 1, 1, true, 0, 90, false, null);
    return EngineResults.await(simulation.engine().pop(request).result());
  }

  private void assertRefused(Executable call) {
    long usedBytes = calls().term().budgets().accounting().used();
    long refusals = calls().memoryRefusals();
    assertTrue(assertThrows(EngineUnavailableException.class, call).isForMemory());
    assertEquals(usedBytes, calls().term().budgets().accounting().used());
    assertEquals(refusals + 1, calls().memoryRefusals());
  }

  @Test
  void aPushStoresItsItemsForPartitionsThatExistAndTheirFirstGroupGetsThem() {
    jobs.push("a");
    fill(tenant);

    var items = List.of(item("jobs", "a new one"), item("jobs", "p"), item("new", "p"));
    var outcomes = simulation.engine().push(tenant, items);

    assertEquals(PushOutcome.MEMORY_FULL, outcomes.get(0).failure());
    assertEquals(PushOutcome.Status.QUEUED, outcomes.get(1).status());
    assertEquals(PushOutcome.MEMORY_FULL, outcomes.get(2).failure());
    var got = jobs.pop(10);
    assertEquals(List.of("a", "m"), texts(got));
    assertTrue(jobs.ack(got.getLast(), AckStatus.COMPLETED).success());
    assertTrue(simulation.engine().queue(tenant, "new", null).isEmpty());
  }

  @Test
  void popsAndSeeksMakeNoQueueAndNoGroup() {
    var queue = new SimulatedQueue(simulation, tenant, "shop.jobs");
    queue.push("a", "b");
    pop(queue.name(), null, null, "first");
    fill(tenant);

    assertRefused(() -> pop("unknown", null, null, "first"));
    assertRefused(() -> pop(queue.name(), null, null, "second"));
    assertRefused(() -> pop(queue.name(), "p", null, "second"));
    assertRefused(() -> pop(null, null, "shop", "second"));
    assertRefused(queue::seekToEnd);
    assertEquals(1, pop(null, null, "shop", "first").claims().size());
  }

  @Test
  void configureChangesOptionsButAddsNothing() {
    jobs.push("a");
    fill(tenant);

    assertRefused(() -> new SimulatedQueue(simulation, tenant, "new").configure(""));
    assertRefused(
        () -> new SimulatedQueue(simulation, tenant, "ballast").configure("'delivery':'shared'"));
    assertEquals(7, jobs.configure("'retryLimit':7").view().options().retryLimit());
  }

  @Test
  void aTransactionWithANewPartitionDoesNothing() {
    jobs.push("a");
    var leased = jobs.pop(1).getFirst();
    fill(tenant);
    List<Transactions.Operation> operations =
        List.of(
            new Transactions.Ack(
                PopRequest.QUEUE_MODE, SimulatedQueue.item(leased, AckStatus.COMPLETED)),
            new Transactions.Push(item("jobs", "p"), null, false, false),
            new Transactions.Push(item("jobs", "a new one"), null, false, false));
    var transactions = new TransactionCalls(calls());

    assertRefused(() ->
        WriterCalls.joined(
            transactions.submit(
                new Transactions.Request(tenant, operations, List.of(), QueueCaps.NONE),
                List.of())));

    var rest =
        new Transactions.Request(tenant, operations.subList(0, 2), List.of(), QueueCaps.NONE);
    assertNull(WriterCalls.joined(transactions.submit(rest, List.of())).reason());
    assertEquals(List.of("m"), texts(jobs.pop(10)));
  }

  @Test
  void sqsAddsNoQueueNoMessageGroupAndNoTags() {
    var sqs = new SqsCalls(calls());
    var plain = new SqsCommands.Change(Json.object().put("delivery", "ordered"), SqsOptions.NONE);
    sqs.create(tenant, "q.fifo", plain, NO_LIMIT);
    var queue = sqs.find(tenant, "q.fifo").join().orElseThrow();
    var known = List.of(new SqsCommands.Send(item("q.fifo", "known"), null, null));
    var fresh = List.of(new SqsCommands.Send(item("q.fifo", "a new one"), null, null));
    sqs.send(queue, known, NO_LIMIT, QueueCaps.NONE).join();
    fill(tenant);
    var tags = Map.of("a", "x".repeat(250), "b", "x".repeat(250));
    var tagged = new SqsOptions(Map.of(), tags, null, 0, 0, List.of(), false);

    assertRefused(() -> sqs.create(tenant, "new", plain, NO_LIMIT));
    assertRefused(() -> EngineResults.await(sqs.send(queue, fresh, NO_LIMIT, QueueCaps.NONE)));
    assertRefused(() -> sqs.change(queue, SqsCommands.Change.of(tagged)));
    assertEquals(1, sqs.send(queue, known, NO_LIMIT, QueueCaps.NONE).join().getFirst().offset());
  }

  @Test
  void aMessageStaysOutOfItsDeadLetterQueueUntilThereIsCapacityForItsPartition() {
    var dead = new SimulatedQueue(simulation, tenant, "dead").configure("'delivery':'shared'");
    var redrive = new MessageLimits.Redrive("dead", 1, one -> item("dead", one.partition()));
    var limits = new MessageLimits(NO_LIMIT, 0, false, redrive);
    jobs.configure("'delivery':'shared'").push("a");
    jobs.pop(1, null, limits);
    fill(tenant);
    assertEquals(List.of("a"), texts(jobs.pop(1, null, limits)));

    simulation.engine().deleteQueue(tenant, "ballast");

    assertEquals(List.of(), jobs.pop(1, null, limits));
    assertEquals(1, dead.pop(1).size());
  }

  @Test
  void spooledPushesOverdrawTheLedgerByATenth() {
    fill(tenant);
    var spooled =
        IntStream.range(0, 500).mapToObj(i -> item("jobs", "p" + i).withId(new UUID(3, i)));

    var outcomes = simulation.engine().push(tenant, spooled.toList());

    assertEquals(PushOutcome.Status.QUEUED, outcomes.getFirst().status());
    assertEquals(PushOutcome.MEMORY_FULL, outcomes.getLast().failure());
    var use = calls().term().budgets().accounting();
    assertEquals(1.1, (double) use.used() / use.capacity(), 0.01);
  }

  @Test
  void spanLeasesOverdrawTheLedgerByATenthAndThenOnlyTheirQueueIsRefused() {
    var texts = Collections.nCopies(500, "m").toArray(String[]::new);
    jobs.pushToPartitions(20, texts);
    var other = new SimulatedQueue(simulation, tenant, "other");
    other.push("a");
    var leases = new ArrayList<List<Received>>();
    var term = calls().term();
    while (term.budgets().accounting().used() < 1.1 * term.budgets().accounting().capacity()
        && leases.size() < 19) {
      leases.add(jobs.pop(texts.length));
    }

    assertRefused(() -> EngineResults.await(jobs.start(1, 0, null, SimulatedQueue.ORDINARY)));
    assertEquals(1, other.pop(1).size());
    assertEquals(1, pop("jobs", null, null, PopRequest.QUEUE_MODE).claims().size());
    leases.subList(0, 2).forEach(lease -> jobs.ack(lease.getLast(), AckStatus.COMPLETED));
    assertEquals(1, jobs.pop(1).size());
  }

  @Test
  void theLogOfAPartitionsRateIsChargedAlsoAfterALoad() {
    jobs.configure("'delivery':'shared','partitionRate':100,'partitionRateSeconds':16000");
    jobs.push(Collections.nCopies(11, "m").toArray(String[]::new));
    jobs.ack(jobs.pop(1), AckStatus.COMPLETED);
    long withOneEntry = calls().term().budgets().accounting().used();
    for (int i = 0; i < 10; i++) {
      simulation.pass(Duration.ofSeconds(1_000));
      jobs.ack(jobs.pop(1), AckStatus.COMPLETED);
    }

    long expected = withOneEntry + 10L * 2 * Long.BYTES;
    assertEquals(expected, calls().term().budgets().accounting().used());
    simulation.restartWithLedger(LEDGER_BYTES);
    jobs.view();
    assertEquals(expected, calls().term().budgets().accounting().used());
  }

  @Test
  void theLargestHoldersAreRefusedFirstAndANewcomerFindsCapacity() {
    int first = fill(capped(1));
    int second = fill(capped(2));
    int third = fill(capped(3));

    assertEquals(0.5, (double) second / first, 0.05);
    assertEquals(0.5, (double) third / second, 0.05);
    assertNull(push(capped(4), item("jobs", "p")));
  }

  @Test
  void aSilentTenantLeavesBeforeAnotherIsRefused() {
    var silent = new UUID(1, 2);
    int partitions = fill(silent);
    // No pass, so the periodic review has not seen the silence.
    simulation.clock().advance(Duration.ofSeconds(2).toNanos());
    long refusals = calls().memoryRefusals();

    var items = IntStream.range(0, partitions / 2).mapToObj(i -> item("jobs", "p" + i));
    var outcomes = simulation.engine().push(tenant, items.toList());

    assertTrue(outcomes.stream().allMatch(outcome -> outcome.failure() == null));
    assertFalse(simulation.isResident(silent));
    assertEquals(refusals, calls().memoryRefusals());
  }

  @Test
  void aPushThatWaitsForCapacityGetsAResponseWhenItsTermEnds() {
    fill(tenant);
    simulation.hold();
    var response = simulation.engine().startPush(tenant, List.of(item("new", "p")), QueueCaps.NONE);
    simulation.step();
    assertFalse(response.isDone());

    simulation.loseDatabase(Duration.ZERO);
    simulation.release();

    assertTrue(response.isDone());
  }
}
