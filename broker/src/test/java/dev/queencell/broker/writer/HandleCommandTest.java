package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.HandleOutcome.DONE;
import static dev.queencell.broker.engine.HandleOutcome.EXPIRED;
import static dev.queencell.broker.engine.HandleOutcome.NOT_HELD;
import static dev.queencell.broker.engine.HandleOutcome.NO_QUEUE;
import static dev.queencell.broker.engine.HandleOutcome.TOO_LONG;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.HandleOutcome;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.calls.SqsCalls;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the commands that address messages by receipt handle, repeated pops, and redrives to
 * dead-letter queues.
 */
class HandleCommandTest {
  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final UUID tenant = UUID.randomUUID();
  private final SimulatedQueue shared = queue(tenant, "shared", "shared");
  private final SimulatedQueue ordered = queue(tenant, "ordered", "ordered");

  private SimulatedQueue queue(UUID owner, String name, String delivery) {
    return new SimulatedQueue(simulation, owner, name).configure("'delivery':'" + delivery + "'");
  }

  @AfterEach
  void close() {
    simulation.close();
  }

  private static MessageLimits lease(int seconds) {
    return new MessageLimits(PlanHeaders.NO_LIMIT, seconds, false, null);
  }

  private SqsCalls sqs() {
    return new SqsCalls(simulation.engine().calls());
  }

  /** Handles name their queue by tenant and name alone. */
  private static SqsQueue named(UUID owner, String name) {
    return new SqsQueue(owner, 0, name, 0, null);
  }

  private HandleOutcome complete(SimulatedQueue queue, Received message) {
    return sqs()
        .complete(named(queue.tenant(), queue.name()), List.of(message.handle()))
        .join()
        .getFirst();
  }

  private HandleOutcome hide(SimulatedQueue queue, Received message, int seconds) {
    var change = List.of(new Received.VisibilityChange(message.handle(), seconds));
    return sqs().hide(named(queue.tenant(), queue.name()), change, 100).join().getFirst();
  }

  @Test
  void aHandleReachesAPagedOutMessage() {
    simulation.restartWith(Simulation.SMALL_SIZES);
    ordered.pushToPartitions(6, "m");
    var received = ordered.pop(6, null, lease(0));
    simulation.passBeyond(60);
    assertTrue(simulation.pagedOutPartitions() > 0);

    received.forEach(message -> assertEquals(HandleOutcome.DONE, complete(ordered, message)));

    assertEquals(0, ordered.view().pending());
  }

  @Test
  void aHandleOutlivesItsLeaseOnASharedQueue() {
    shared.push("a");
    var first = shared.pop(1, null, lease(10)).getFirst();
    simulation.passBeyond(10);
    simulation.kill();
    assertEquals(DONE, hide(shared, first, 5));
    assertEquals(List.of(), shared.pop(1));
    assertEquals(TOO_LONG, hide(shared, first, 95));
    assertEquals(DONE, hide(shared, first, 0));

    var second = shared.pop(1).getFirst();
    assertEquals(2, second.deliveries());
    assertEquals(first.firstDeliveredMicros(), second.firstDeliveredMicros());
    assertEquals(DONE, hide(shared, first, 5));
    assertEquals(DONE, complete(shared, first));
    assertEquals(0, shared.view().pending());
    assertEquals(DONE, complete(shared, second));
    assertEquals(NOT_HELD, hide(shared, second, 5));
  }

  @Test
  void aHandleEndsWithItsLeaseOnAnOrderedQueueUnlessTheLeaseHidNothing() {
    ordered.push("a");
    var first = ordered.pop(1, null, lease(10)).getFirst();
    simulation.passBeyond(10);
    assertEquals(EXPIRED, complete(ordered, first));
    assertEquals(EXPIRED, hide(ordered, first, 5));

    ordered.pop(1, null, lease(0));
    var third = ordered.pop(1, null, lease(0)).getFirst();
    simulation.passBeyond(1);
    assertEquals(3, third.deliveries());
    assertEquals(DONE, complete(ordered, third));
    assertEquals(0, ordered.view().pending());
  }

  @Test
  void aHandleGrantsNothingInAnotherQueueOrTenant() {
    shared.push("a");
    var message = shared.pop(1).getFirst();
    var neighbour = UUID.randomUUID();

    assertEquals(NO_QUEUE, complete(new SimulatedQueue(simulation, neighbour, "shared"), message));
    assertEquals(NOT_HELD, hide(queue(neighbour, "shared", "shared"), message, 0));
    assertEquals(NOT_HELD, hide(ordered, message, 0));
    assertEquals(1, shared.view().processing());
  }

  @Test
  void aPopIsRepeatedWithANewDeadlineUntilOneOfItsMessagesIsCompleted() {
    ordered.push("a", "b");
    ordered.pushTo("other", 0, "c");
    var leaseId = UUID.randomUUID();
    assertTrue(repeat(leaseId).leaseIdFree());
    var got = ordered.pop(10, leaseId, lease(10));
    simulation.passBeyond(9);

    var again = SimulatedQueue.messages(repeat(leaseId).result());
    assertEquals(
        got.stream().map(Received::handle).toList(), again.stream().map(Received::handle).toList());
    simulation.passBeyond(9);
    assertEquals(DONE, complete(ordered, got.getFirst()));
    assertEquals(List.of(), repeat(leaseId).result().claims());
    assertFalse(repeat(leaseId).leaseIdFree());
  }

  @Test
  void aPopIsRepeatedAfterAKill() {
    ordered.push("a", "b");
    var leaseId = UUID.randomUUID();
    ordered.pop(10, leaseId, lease(10));
    simulation.kill();

    var again = SimulatedQueue.messages(repeat(leaseId).result());
    assertEquals(List.of("a", "b"), texts(again));
    assertEquals(1, again.getLast().deliveries());
  }

  private PopResult.Repeated repeat(UUID leaseId) {
    try (var share = responses().open(tenant)) {
      return repeat(leaseId, share);
    }
  }

  private PopResult.Repeated repeat(UUID leaseId, TenantShares.Share share) {
    return sqs().repeat(named(tenant, "ordered"), leaseId, 10, 300, share).join();
  }

  private TenantShares responses() {
    return simulation.engine().shares().responses;
  }

  @Test
  void aRepeatCountsInTheMemoryForResponsesAndIsLeftOutWhenThatIsFull() {
    int payloadBytes = 100_000;
    ordered.push("a".repeat(payloadBytes), "b".repeat(payloadBytes));
    var leaseId = UUID.randomUUID();
    ordered.pop(10, leaseId, lease(10));
    simulation.kill();

    try (var unread = responses().open(tenant)) {
      assertEquals(1, repeat(leaseId, unread).result().claims().size());
      assertEquals(2, unread.bytes() / payloadBytes);

      unread.resize(responses().budgetBytes() / 2 + 1);
      assertEquals(new PopResult.Repeated(PopResult.EMPTY, false), repeat(leaseId));
    }
    assertEquals(1, repeat(leaseId).result().claims().size());
  }

  @Test
  void aRedriveMovesAMessageWithItsIdAndThePopGoesOn() {
    var redrive =
        new MessageLimits.Redrive(
            "dead",
            2,
            message -> {
              var text = Slice.utf8(message.payload().text() + message.deliveries());
              return new PushItem("dead", "p", null, null, text, message.frame().id(), 0, null);
            });
    var limits = new MessageLimits(PlanHeaders.NO_LIMIT, 0, false, redrive);
    ordered.push("a", "b");
    var id = ordered.pop(1, null, limits).getFirst().frame().id();
    ordered.pop(1, null, limits);
    assertEquals(List.of("a"), texts(ordered.pop(1, null, limits)), "while the target is missing");
    var waiting = queue(tenant, "dead", "ordered").start(1, 60_000, null, lease(10));

    assertEquals(List.of("b"), texts(ordered.pop(1, null, limits)));
    assertEquals(List.of("a3"), texts(waiting.getNow(List.of())));
    assertEquals(id, waiting.join().getFirst().frame().id());
    assertEquals(1, ordered.view().pending());
  }
}
