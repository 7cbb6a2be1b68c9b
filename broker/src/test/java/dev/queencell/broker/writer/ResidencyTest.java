package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.Metering.QueueDepth;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests unloading and reloading tenants, under a memory budget for about ten of them. */
class ResidencyTest {
  private static final int PARTITIONS = 20;
  private static final long LEDGER_BYTES = 112_500;
  private static final Duration SILENCE = Duration.ofMinutes(61);

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);

  ResidencyTest() {
    simulation.restartWithLedger(LEDGER_BYTES);
  }

  @AfterEach
  void close() {
    simulation.close();
  }

  private SimulatedQueue queue(int tenant) {
    return new SimulatedQueue(simulation, new UUID(1, tenant), "jobs");
  }

  /** A tenant with one message in each of its partitions. */
  private SimulatedQueue filled(int tenant, String options) {
    var queue = queue(tenant).configure(options);
    IntStream.range(0, PARTITIONS).forEach(i -> queue.pushTo("p" + i, 0, "m" + i));
    return queue;
  }

  /** The same after a group has completed all messages. */
  private SimulatedQueue drained(int tenant, String options) {
    var queue = filled(tenant, options);
    for (var got = queue.pop(PARTITIONS); !got.isEmpty(); got = queue.pop(PARTITIONS)) {
      queue.ack(got, AckStatus.COMPLETED);
    }
    return queue;
  }

  private boolean isResident(SimulatedQueue queue) {
    return simulation.isResident(queue.tenant());
  }

  private Term term() {
    return simulation.engine().calls().term();
  }

  @Test
  void aSilentTenantLeavesAndItsNextRequestFindsEverything() {
    var queue = drained(1, "");
    var before = queue.view();
    simulation.pass(Duration.ofMinutes(59));
    assertTrue(isResident(queue));
    simulation.pass(Duration.ofMinutes(2));
    assertFalse(isResident(queue));

    assertEquals(before, queue.view());
    queue.push("next");
    assertEquals(List.of("next"), SimulatedQueue.texts(queue.pop(PARTITIONS)));
  }

  @Test
  void whileMemoryIsNearlyEmptyEveryTenantStays() {
    simulation.restartWithLedger(100 * LEDGER_BYTES);
    var queue = drained(1, "");
    simulation.pass(Duration.ofDays(2));
    assertTrue(isResident(queue));
  }

  @Test
  void aBacklogKeepsItsSeriesUntilItIsDormant() {
    var queue = filled(1, "");
    simulation.pass(SILENCE);
    assertEquals(1, GroupCalls.listedBacklogs(term(), false).listed().size());
    simulation.clock().advance(Duration.ofDays(1).toNanos());
    simulation.pass(Duration.ofSeconds(2));
    assertFalse(isResident(queue));
    assertEquals(PARTITIONS, GroupCalls.listedBacklogs(term(), false).dormantMessages());
  }

  @Test
  void groupsKeepTheirSeriesWhileTheirTenantIsUnloaded() {
    var queue = drained(1, "");
    queue.push("a", "b");
    var less = new SimulatedQueue(simulation, queue.tenant(), "less");
    less.pop(1);
    less.push("c");
    simulation.unload(queue.tenant());
    simulation.pass(Duration.ofMinutes(10));

    var backlogs = GroupCalls.listedBacklogs(term(), false);
    assertFalse(isResident(queue));
    assertEquals(2, backlogs.listed().size());
    var group =
        backlogs.listed().stream()
            .filter(one -> one.messages() == 2)
            .findAny()
            .orElseThrow()
            .group();
    assertEquals(2, group.cursors().getFirst().lag());
    assertEquals(10, Duration.between(group.lastPopAt(), group.now()).plusSeconds(1).toMinutes());

    queue.view();
    assertEquals(2, GroupCalls.listedBacklogs(term(), false).listed().size());
  }

  @Test
  void theGroupOfADeadConsumerHasItsSeriesAgainAfterARestart() {
    var queue = drained(1, "");
    queue.push("a");
    simulation.unload(queue.tenant());
    simulation.restart();

    assertEquals(1, GroupCalls.listedBacklogs(term(), false).listed().size());
  }

  @Test
  void theDeadLettersOfAnUnloadedTenantsOtherQueuesStayTheTenants() {
    var deep = filled(1, "'deadLetterQueue':true");
    deep.ack(deep.pop(1), AckStatus.DLQ);
    deep.ack(deep.pop(1), AckStatus.DLQ);
    var other = new SimulatedQueue(simulation, deep.tenant(), "other");
    other.configure("'deadLetterQueue':true").push("a");
    other.ack(other.pop(1), AckStatus.DLQ);
    simulation.clock().advance(Duration.ofDays(2).toNanos());
    deep.view();
    simulation.unload(deep.tenant());
    simulation.restart();

    assertEquals(
        List.of(new QueueDepth(deep.tenant(), "jobs", 2), new QueueDepth(deep.tenant(), "", 1)),
        simulation.engine().metering().deadLetters());
  }

  @Test
  void theFiguresOfAnUnloadedTenantStayThroughARestartWhichDoesNotLoadIt() {
    var queue = filled(1, "'deadLetterQueue':true");
    queue.ack(queue.pop(1), AckStatus.DLQ);
    simulation.clock().advance(Duration.ofDays(2).toNanos());
    var before = figures(queue.tenant());
    assertEquals(1, simulation.engine().metering().deadLetters().size());

    simulation.unload(queue.tenant());
    assertEquals(before, figures(queue.tenant()));
    simulation.kill();
    assertEquals(before, figures(queue.tenant()));
    assertFalse(isResident(queue));
    queue.view();
    assertEquals(before, figures(queue.tenant()));
  }

  private List<Object> figures(UUID tenant) {
    var engine = simulation.engine();
    var backlogs = GroupCalls.listedBacklogs(term(), false);
    return List.of(
        new QueueCalls(engine.calls()).storedBytes(),
        QueueCalls.fingerprints(term(), List.of(tenant))[0],
        term().totals(tenant),
        engine.metering().deadLetters(),
        engine.stats().queues(),
        engine.stats().partitions(),
        backlogs.otherMessages()
            + backlogs.dormantMessages()
            + backlogs.listed().stream().mapToLong(one -> one.messages()).sum());
  }

  @Test
  void retentionLoadsAnUnloadedTenantWhenItsMessagesExpire() {
    var queue = drained(1, "'retentionEnabled':true,'retentionSeconds':86400");
    simulation.pass(SILENCE);
    simulation.restart();
    simulation.pass(Duration.ofHours(22));
    assertFalse(isResident(queue));

    simulation.pass(Duration.ofHours(1));
    assertEquals(0, new QueueCalls(simulation.engine().calls()).storedBytes().get(queue.tenant()));
  }

  @Test
  void aShortMemoryUnloadsTheTenantsThatWereSilentLongestAlsoWithALeaseButNoneWithAWaitingPop() {
    var leased = filled(1, "'leaseTime':600");
    var held = leased.pop(1);
    var polled = drained(2, "");
    var waiting = polled.start(1, 60_000, null, SimulatedQueue.ORDINARY);
    var others = IntStream.range(3, 10).mapToObj(tenant -> filled(tenant, "")).toList();
    simulation.pass(Duration.ofSeconds(12));

    assertTrue(!isResident(leased) && isResident(polled) && isResident(others.getLast()));
    assertFalse(isResident(others.getFirst()));
    assertTrue(leased.ack(held.getFirst(), AckStatus.COMPLETED).success());
    polled.push("late");
    assertEquals(List.of("late"), SimulatedQueue.texts(waiting.join()));
  }

  @Test
  void manyMoreTenantsThanFitAreServedInTurnAlsoAfterAKill() {
    for (int tenant = 1; tenant <= 40; tenant++) {
      filled(tenant, "");
      simulation.pass(Duration.ofSeconds(1));
    }
    simulation.kill();
    for (int tenant = 1; tenant <= 40; tenant++) {
      var pushed = start(queue(tenant), "one more");
      simulation.pass(Duration.ofSeconds(2));
      assertTrue(pushed.isDone() && !pushed.isCompletedExceptionally());
      assertTrue(term().parts.directory.partitionCount() <= 14 * PARTITIONS);
    }
    assertEquals(40 * (PARTITIONS + 1), simulation.engine().stats().partitions());
  }

  @Test
  void aSmallTenantIsLoadedAlthoughBusyTenantsFillMemoryAndTheLargestIsUnloaded() {
    var late = drained(100, "");
    simulation.unload(late.tenant());
    var queues =
        IntStream.range(0, 10)
            .mapToObj(i -> unloaded(wide(i, i == 3 ? 3 * PARTITIONS : PARTITIONS, "p")))
            .toList();
    // Growth stops short of a full ledger, so loads fill it.
    var polls = queues.stream().map(queue -> queue.startOn("empty", 60_000)).toList();

    var pushed = start(late, "a");
    simulation.pass(Duration.ofSeconds(3));

    assertTrue(pushed.isDone() && !pushed.isCompletedExceptionally());
    assertEquals(List.of(polls.get(3)), polls.stream().filter(CompletableFuture::isDone).toList());
    assertEquals(List.of(), polls.get(3).join());
  }

  private SimulatedQueue unloaded(SimulatedQueue queue) {
    simulation.unload(queue.tenant());
    return queue;
  }

  @Test
  void aLargeTenantDoesNotDisplaceABusyOneOfItsSizeAndItsRefusalIsCounted() {
    simulation.restartWith(Simulation.LARGE_SIZES);
    simulation.restartWithLedger(5 * LEDGER_BYTES);
    var late = unloaded(wide(1, 800, "p"));
    var poll = wide(2, 800, "p").startOn("empty", 60_000);

    var refused = start(late, "a");
    simulation.pass(Duration.ofSeconds(7));

    assertTrue(refusalOf(refused).isForLoad());
    assertFalse(refusalOf(refused).isForFailedLoad() || poll.isDone());
    assertEquals(1, simulation.engine().calls().loadRefusals());
  }

  @Test
  void aTenantThatWasLoadedForRetentionStaysUntilRetentionHasRun() {
    var expiring = unloaded(drained(1, "'retentionEnabled':true,'retentionSeconds':60"));
    var _ = wide(2, 12 * PARTITIONS, "p").startOn("empty", 600_000);

    simulation.pass(Duration.ofSeconds(65));

    assertEquals(
        0, new QueueCalls(simulation.engine().calls()).storedBytes().get(expiring.tenant()));
  }

  @Test
  void limitsAreInForceAfterAKillBeforeAnyRequestNamesThem() {
    var limits =
        TenantLimits.parse("{\"plan\":\"free\",\"max_queues\":3,\"max_retained_bytes\":null}");
    var queue = queue(1).configure("");
    simulation.engine().calls().admit(queue.tenant(), limits);
    queue.push("a");

    simulation.kill();

    assertEquals(limits, term().tenants.limits(queue.tenant()));
  }

  @Test
  void tenantsThatComeTogetherShareOneReadAndKeepTheOrderOfTheirRequests() {
    var queues = List.of(drained(1, ""), drained(2, ""), drained(3, ""));
    queues.forEach(queue -> simulation.unload(queue.tenant()));

    simulation.hold();
    queues.forEach(queue -> push(queue, "first"));
    simulation.step();
    queues.forEach(queue -> push(queue, "second"));
    simulation.runReads();
    simulation.holdReads(true);
    stepUntil(() -> queues.stream().allMatch(this::isResident));
    simulation.release();

    for (var queue : queues) {
      assertEquals(List.of("first", "second"), SimulatedQueue.texts(queue.pop(2)));
    }
  }

  private CompletableFuture<List<PushOutcome>> start(SimulatedQueue queue, String text) {
    var item = new PushItem(queue.name(), "p", null, null, Slice.utf8(text));
    return simulation.engine().startPush(queue.tenant(), List.of(item), QueueCaps.NONE);
  }

  private void push(SimulatedQueue queue, String text) {
    var _ = start(queue, text);
  }

  @Test
  void aResidentTenantIsServedWhileAnotherIsBeingLoaded() {
    var absent = drained(1, "");
    var resident = drained(2, "");
    simulation.unload(absent.tenant());
    simulation.holdReads(true);

    var waits = start(absent, "a");
    assertTrue(start(resident, "b").isDone());
    assertFalse(waits.isDone());
    simulation.holdReads(false);
    assertTrue(waits.isDone());
  }

  @Test
  void aResidentTenantIsServedBetweenTheStepsThatBuildAnother() {
    var absent = filled(1, "");
    var resident = drained(2, "");
    simulation.unload(absent.tenant());

    simulation.hold();
    var waits = absent.start(PARTITIONS, 0, null, SimulatedQueue.ORDINARY);
    stepUntil(() -> term().parts.residency.isBuilding());
    var served = start(resident, "b");
    stepUntil(served::isDone);
    assertFalse(waits.isDone() || isResident(absent));
    simulation.release();
    assertFalse(waits.join().isEmpty());
  }

  @Test
  void afterAStartARequestDoesNotWaitForTheBackgroundToLoadAllTenantsWithoutASummary() {
    var queues = IntStream.range(0, 20).mapToObj(tenant -> queue(tenant).configure("")).toList();
    simulation.hold();
    simulation.restart();
    simulation.step();
    simulation.stepWriter();

    push(queues.getLast(), "first");

    stepUntil(() -> isResident(queues.getLast()));
    assertTrue(queues.stream().filter(this::isResident).count() < queues.size() / 2);
  }

  private void stepUntil(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      assertTrue(simulation.step());
    }
  }

  /** Pushes one message into each of so many partitions. */
  private SimulatedQueue wide(int tenant, int partitions, String namePrefix) {
    var queue = queue(tenant);
    var items =
        IntStream.range(0, partitions)
            .mapToObj(i -> new PushItem(queue.name(), namePrefix + i, null, null, Slice.utf8("m")));
    simulation.engine().push(queue.tenant(), items.toList());
    return queue;
  }

  @Test
  void afterATenantThatIsNotSmallOnlySmallOnesAreLoadedForTwiceAsLongAsItTook() {
    simulation.restartWithLedger(1_000 * LEDGER_BYTES);
    var first = wide(1, 1_000, "p");
    var second = wide(2, 1_000, "p");
    var small = drained(3, "");
    List.of(first, second, small).forEach(queue -> simulation.unload(queue.tenant()));
    simulation.holdReads(true);
    push(first, "a");
    simulation.clock().advance(Duration.ofMillis(100).toNanos());
    simulation.holdReads(false);

    var waits = start(second, "b");
    assertTrue(start(small, "c").isDone());
    simulation.pass(Duration.ofMillis(190));
    assertFalse(waits.isDone());
    simulation.pass(Duration.ofMillis(20));
    assertTrue(waits.isDone());
  }

  @Test
  void aSmallTenantIsLoadedWhileALargeOneIsBeingLoadedWithOrWithoutItsSummary() {
    simulation.restartWith(Simulation.LARGE_SIZES);
    simulation.restartWithLedger(1_000 * LEDGER_BYTES);
    var large = wide(1, 17_000, "p".repeat(240));
    var small = drained(2, "");
    for (boolean hasSummary : List.of(true, false)) {
      simulation.unload(small.tenant());
      if (hasSummary) {
        simulation.unload(large.tenant());
        simulation.hold();
      } else {
        simulation.hold();
        simulation.restart();
        simulation.step();
      }
      var waits = start(large, "a");
      var forAnInventory = term().parts.residency.loadIfQuick(large.tenant());
      stepUntil(() -> term().parts.residency.isBuilding());
      stepUntil(start(small, "b")::isDone);
      assertTrue(forAnInventory.isDone());
      assertFalse(waits.isDone());
      simulation.release();
      assertTrue(waits.isDone() && isResident(large));
    }
  }

  @Test
  void aLargeTenantLeavesInStepsBetweenWhichOthersAreServedAndItsFiguresStay() {
    simulation.restartWithLedger(1_000 * LEDGER_BYTES);
    var small = drained(2, "");
    var first = filled(1, "'deadLetterQueue':true");
    var tenant = first.tenant();
    first.ack(first.pop(1), AckStatus.DLQ);
    wide(1, 14_000, "p".repeat(240));
    var last = new SimulatedQueue(simulation, tenant, "last").configure("'deadLetterQueue':true");
    last.push("a", "b");
    last.ack(last.pop(1), AckStatus.DLQ);
    var before = figures(tenant);
    long chargedBytes = term().parts.accounting.bytes(tenant);

    simulation.hold();
    simulation.unload(tenant);
    assertEquals(PARTITIONS + 1, term().parts.directory.partitionCount());
    var served = small.start(1, 0, null, SimulatedQueue.ORDINARY);
    stepUntil(served::isDone);
    simulation.pass(Duration.ofSeconds(1));

    assertEquals(chargedBytes, term().tenants.summary(tenant).heapBytes());
    assertEquals(before.subList(0, 3), figures(tenant).subList(0, 3));
    assertEquals(before.subList(4, 7), figures(tenant).subList(4, 7));
    last.view();
    simulation.hold();
    simulation.unload(tenant);
    var waits = last.start(1, 0, null, SimulatedQueue.ORDINARY);
    simulation.pass(Duration.ofSeconds(1));
    assertEquals(List.of("b"), SimulatedQueue.texts(waits.getNow(List.of())));
  }

  @Test
  void idleTenantsAreUnloadedForALargerOneThatComesBack() {
    var large = wide(100, 10 * PARTITIONS, "p");
    simulation.unload(large.tenant());
    var silent = IntStream.range(0, 5).mapToObj(tenant -> drained(tenant, "")).toList();
    simulation.pass(Duration.ofMinutes(1));
    assertTrue(silent.stream().allMatch(this::isResident));

    var waits = large.start(1, 0, null, SimulatedQueue.ORDINARY);
    simulation.pass(Duration.ofSeconds(2));
    assertTrue(waits.isDone());
    assertEquals(1, waits.join().size());
  }

  @Test
  void aTenantWithAnUnreadableRowFailsAloneAndIsServedOnceTheRowIsRepaired() {
    var queues = List.of(filled(1, ""), filled(2, ""), filled(3, ""));
    var broken = queues.get(1);
    storeOptions(broken, "{\"leaseTime\":");
    simulation.restart();

    assertTrue(refusalOf(start(broken, "a")).isForFailedLoad());
    assertEquals(PARTITIONS, queues.getFirst().view().pending());
    assertEquals(PARTITIONS, queues.getLast().view().pending());
    assertEquals(2 * PARTITIONS, term().parts.directory.partitionCount());

    storeOptions(broken, "{}");
    simulation.pass(Duration.ofSeconds(11));
    assertEquals(PARTITIONS, broken.view().pending());
  }

  private void storeOptions(SimulatedQueue queue, String json) {
    simulation.storage.changeOptions(queue.tenant(), _ -> json);
  }

  @Test
  void aTenantThatIsLargerThanTheHeapFailsAlone() {
    simulation.restartWithLedger(100 * LEDGER_BYTES);
    var small = filled(1, "");
    var large = wide(2, 50 * PARTITIONS, "p");
    simulation.restartWithLedger(LEDGER_BYTES);

    assertTrue(refusalOf(start(large, "a")).isForFailedLoad());
    assertEquals(PARTITIONS, small.view().pending());
  }

  private static EngineUnavailableException refusalOf(CompletableFuture<?> response) {
    assertTrue(response.isDone());
    return assertThrows(EngineUnavailableException.class, () -> EngineResults.await(response));
  }
}
