package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static dev.queencell.broker.engine.EngineFixture.request;
import static dev.queencell.broker.engine.EngineFixture.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.PushOutcome.Status;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.JsonNodeFactory;

/** Tests the engine's delivery guarantees in simulation. Each test has a queue of its own. */
class EngineRulesTest {
  private static EngineFixture cell;

  @BeforeAll
  static void open() {
    cell = EngineFixture.simulated(8 << 20);
  }

  @AfterAll
  static void close() {
    cell.close();
  }

  @Test
  void aPushedBatchIsPoppedInOrderAndGoneOnceAcknowledged() throws Exception {
    cell.push("order", "p", "a", "b", "c");
    var got = cell.pop("order", 10);
    assertEquals(List.of("a", "b", "c"), texts(got));
    assertTrue(cell.ackAll(got).getLast().leaseReleased());
    assertEquals(List.of(), cell.pop("order", 10));
  }

  @Test
  void aLeasedPartitionIsNotGivenToAnotherConsumer() throws Exception {
    cell.push("exclusive", "p", "a", "b");
    assertEquals(List.of("a"), texts(cell.pop("exclusive", 1)));
    assertEquals(List.of(), cell.pop("exclusive", 1));
  }

  @Test
  void aWaitingConsumerGetsThePushThatComesLater() throws Exception {
    var waiting =
        cell.engine.pop(
            PopRequests.plain(
                TENANT, "wait", null, null, null, "g", 10, 1, false, 15_000, 0, false, null));
    cell.push("wait", "p", "late");
    var got = EngineFixture.got(waiting.result().get(10, TimeUnit.SECONDS));
    assertEquals(List.of("late"), texts(got));
  }

  @Test
  void aCancelledWaiterTakesNothingWithIt() throws Exception {
    var waiting =
        cell.engine.pop(
            PopRequests.plain(
                TENANT,
                "cancel",
                null,
                null,
                null,
                PopRequest.QUEUE_MODE,
                10,
                1,
                false,
                15_000,
                0,
                false,
                null));
    waiting.cancel();
    cell.push("cancel", "p", "a");
    assertEquals(List.of("a"), texts(cell.pop("cancel", 1)));
  }

  @Test
  void whatWasGivenBackComesAgainAtOnceAsTheSameAttempt() throws Exception {
    cell.push("back", "p", "a");
    var ticket = cell.engine.pop(request("back", null, PopRequest.QUEUE_MODE, 1));
    ticket.result().get(10, TimeUnit.SECONDS);
    ticket.cancel();
    var again = cell.pop("back", 1);
    assertEquals(List.of("a"), texts(again));
    assertEquals(1, again.getFirst().attempt());
  }

  @Test
  void aRetryWithTheSameLeaseIdGetsWhatWasLeasedForALostResponse() throws Exception {
    cell.push("lost", "p", "a", "b");
    var request = PopRequests.namingItsLease(TENANT, "lost", PopRequest.QUEUE_MODE, 0);
    cell.engine.pop(request).result().get(10, TimeUnit.SECONDS);
    var again = cell.engine.pop(request).result().get(10, TimeUnit.SECONDS);
    assertEquals(request.lease().id(), again.leaseId());
    var got = EngineFixture.got(again);
    assertEquals(List.of("a"), texts(got));
    assertEquals(1, got.getFirst().attempt());
    assertEquals(List.of(), cell.pop("lost", 1));
  }

  @Test
  void ofTwoPopsWithOneLeaseIdTheOneThatLeavesTakesNothingFromTheOther() throws Exception {
    var request = PopRequests.namingItsLease(TENANT, "twice", "g", 15_000);
    var left = cell.engine.pop(request);
    var stays = cell.engine.pop(request);
    cell.push("twice", "p", "a");
    left.result().get(10, TimeUnit.SECONDS);
    cell.push("twice", "q", "b");
    var got = EngineFixture.got(stays.result().get(10, TimeUnit.SECONDS));
    left.cancel();
    assertEquals(List.of("a"), texts(cell.pop(request("twice", null, "g", 2))));
    assertEquals(List.of("b"), texts(got));
    assertEquals(
        1,
        EngineResults.await(cell.engine.startExtend(TENANT, request.lease().id().toString(), 60))
            .renewed());
  }

  @Test
  void acknowledgingTheLastCompletesTheSilentOnesBefore() throws Exception {
    cell.push("silent", "p", "1", "2", "3", "4", "5");
    var got = cell.pop("silent", 5);
    assertTrue(cell.ack(got.getLast(), AckStatus.COMPLETED).leaseReleased());
    assertEquals(List.of(), cell.pop("silent", 5));
  }

  @Test
  void theLowestFailureWinsAndWhatIsAboveComesAgain() throws Exception {
    cell.push("signal", "p", "1", "2", "3", "4", "5");
    var got = cell.pop("signal", 5);
    var ok = AckStatus.COMPLETED;
    cell.ackAll(got, ok, AckStatus.FAILED, ok, ok, ok);
    cell.pass(1_001);
    var again = cell.pop("signal", 5);
    assertEquals(List.of("2", "3", "4", "5"), texts(again));
    assertEquals(1, again.getFirst().attempt());
    cell.ackAll(again, AckStatus.RETRY, ok, ok, ok);
    cell.pass(1_001);
    assertEquals(2, cell.pop("signal", 5).getFirst().attempt());
  }

  @Test
  void theFourthFailureDeadLettersAndThePartitionGoesOn() throws Exception {
    var earlier =
        cell.simulation.storage.deadLetters().stream().map(letter -> letter.id()).toList();
    cell.push("poison", "p", "bad", "good");
    for (int failure = 1; failure <= 4; failure++) {
      var got = cell.pop("poison", 1);
      assertEquals(List.of("bad"), texts(got));
      var outcome = cell.ack(got.getFirst(), AckStatus.FAILED);
      assertTrue(outcome.success());
      assertEquals(failure == 4, outcome.deadLettered());
      if (failure < 4) {
        cell.pass((1_000L << (failure - 1)) - 1);
        assertEquals(List.of(), cell.pop("poison", 1), "the backoff doubles from 1 s");
        cell.pass(2);
      }
    }
    assertEquals(List.of("good"), texts(cell.pop("poison", 1)));
    var letters =
        cell.simulation.storage.deadLetters().stream()
            .filter(letter -> !earlier.contains(letter.id()))
            .toList();
    assertEquals(1, letters.size());
    assertEquals("\"bad\"", Slice.of(letters.getFirst().payload()).text());
    assertEquals("Retries exhausted", letters.getFirst().error());
  }

  @Test
  void lateAndUnknownAcknowledgementsAreDistinguished() throws Exception {
    cell.push("late", "p", "1", "2", "3");
    var got = cell.pop("late", 3);
    assertTrue(cell.ack(got.get(1), AckStatus.COMPLETED).success());
    assertFalse(cell.ack(got.get(1), AckStatus.COMPLETED).leaseReleased());
    assertTrue(cell.ack(got.get(0), AckStatus.COMPLETED).noop());
    var lateNack = cell.ack(got.get(0), AckStatus.FAILED);
    assertEquals(AckOutcome.ALREADY_COMMITTED, lateNack.error());
    var ghost =
        new EngineFixture.Got(
            "", "ghost", got.getFirst().partitionId(), got.getFirst().leaseId(), 1, 0, false);
    assertEquals(AckOutcome.UNRESOLVABLE, cell.ack(ghost, AckStatus.COMPLETED).error());
    assertEquals(AckOutcome.UNRESOLVABLE, cell.ack(ghost, AckStatus.FAILED).error());
    assertTrue(cell.ack(got.get(2), AckStatus.COMPLETED).leaseReleased());
    assertEquals(AckOutcome.LEASE_INVALID, cell.ack(got.get(2), AckStatus.COMPLETED).error());
  }

  @Test
  void anExpiredLeaseComesAgainAndItsHolderIsRefused() throws Exception {
    cell.push("expire", "p", "a");
    var first =
        cell.pop(
            PopRequests.plain(
                TENANT,
                "expire",
                null,
                null,
                null,
                PopRequest.QUEUE_MODE,
                1,
                1,
                false,
                0,
                1,
                false,
                null));
    cell.pass(999);
    assertEquals(List.of(), cell.pop("expire", 1));
    cell.pass(1);
    var second = cell.pop("expire", 1);
    assertEquals(2, second.getFirst().attempt());
    assertEquals(AckOutcome.LEASE_INVALID, cell.ack(first.getFirst(), AckStatus.COMPLETED).error());
    assertTrue(cell.ack(second.getFirst(), AckStatus.COMPLETED).leaseReleased());
  }

  @Test
  void failuresOfAMessageThatRetentionTookDoNotCountAgainstTheNext() throws Exception {
    var options =
        JsonNodeFactory.instance.objectNode().put("retryLimit", 1).put("maxWaitTimeSeconds", 10);
    cell.engine.configure(TENANT, "heir", null, null, options.put("retryDelay", 0), false);
    cell.push("heir", "p", "old");
    assertFalse(cell.ack(cell.pop("heir", 1).getFirst(), AckStatus.FAILED).deadLettered());
    cell.pass(10_001);
    cell.push("heir", "p", "new");

    assertFalse(cell.ack(cell.pop("heir", 1).getFirst(), AckStatus.FAILED).deadLettered());
    assertTrue(cell.ack(cell.pop("heir", 1).getFirst(), AckStatus.FAILED).deadLettered());
  }

  @Test
  void aListShowsNoFailuresOfAMessageThatRetentionTook() throws Exception {
    var options = JsonNodeFactory.instance.objectNode().put("maxWaitTimeSeconds", 10);
    cell.engine.configure(TENANT, "listed", null, null, options, false);
    cell.push("listed", "p", "old");
    cell.ack(cell.pop("listed", 1).getFirst(), AckStatus.FAILED);
    assertEquals(List.of(1), listedFailures("listed"));

    cell.pass(10_001);
    cell.push("listed", "p", "new");
    assertEquals(List.of(0), listedFailures("listed"));
  }

  @Test
  void failuresWithoutALeaseCountFromZeroAfterRetentionTookAFailedMessage() throws Exception {
    var options =
        JsonNodeFactory.instance.objectNode().put("retryLimit", 1).put("maxWaitTimeSeconds", 10);
    cell.engine.configure(TENANT, "unleased", null, null, options, false);
    cell.push("unleased", "p", "old");
    cell.ack(cell.pop("unleased", 1).getFirst(), AckStatus.FAILED);
    cell.pass(10_001);
    cell.push("unleased", "p", "new");
    var message = cell.pop(request("unleased", "p", "other", 1)).getFirst();

    assertFalse(cell.ack(message, AckStatus.FAILED, "").deadLettered());
    assertTrue(cell.ack(message, AckStatus.FAILED, "").deadLettered());
  }

  private static List<Integer> listedFailures(String queue) {
    return cell.groupCalls()
        .list(TENANT, null)
        .flatMap(List::stream)
        .filter(group -> group.queue().equals(queue))
        .flatMap(group -> group.cursors().stream())
        .map(cursor -> cursor.delivery().failures())
        .toList();
  }

  @Test
  void aRelaxedLeaseSurvivesACrashOnceItsQueueIsStrict() throws Exception {
    var simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
    try (var own = EngineFixture.on(simulation)) {
      var options = JsonNodeFactory.instance.objectNode();
      own.engine.configure(
          TENANT, "q", null, null, options.put("leaseDurability", "relaxed"), false);
      own.push("q", "p", "a");
      assertEquals(List.of("a"), texts(own.pop("q", 1)));

      own.engine.configure(
          TENANT, "q", null, null, options.put("leaseDurability", "strict"), false);
      simulation.kill();
      own.restart();
      assertEquals(List.of(), own.pop("q", 1));
    }
  }

  @Test
  void anAcknowledgementWithoutALeaseSucceeds() throws Exception {
    cell.push("leaseless", "p", "a", "b");
    var got = cell.pop("leaseless", 1);
    assertTrue(cell.ack(got.getFirst(), AckStatus.COMPLETED, "").success());
    assertEquals(List.of("b"), texts(cell.pop("leaseless", 5)));
  }

  @Test
  void aRenewalWithoutSecondsGivesTheLeaseTimeAndAtLeastAMinute() throws Exception {
    for (var delivery : List.of("span", "shared", "ordered")) {
      for (int leaseTime : List.of(20, 300)) {
        var queue = "renewed-" + delivery + leaseTime;
        var options =
            JsonNodeFactory.instance
                .objectNode()
                .put("delivery", delivery)
                .put("leaseTime", leaseTime);
        cell.engine.configure(TENANT, queue, null, null, options, false);
        cell.push(queue, "p", "a");
        var lease = cell.pop(queue, 1).getFirst().leaseId();
        cell.pass(5_000);
        var outcome = EngineResults.await(cell.engine.startExtend(TENANT, lease, 0));
        long leftMs = Duration.between(cell.now(), outcome.expiresAt()).toMillis();
        assertEquals(Math.max(60, leaseTime), leftMs / 1e3, 0.01, queue);
      }
    }
  }

  @Test
  void anExtendedLeaseLivesLonger() throws Exception {
    cell.push("extend", "p", "a");
    var got = cell.pop("extend", 1);
    var outcome =
        EngineResults.await(cell.engine.startExtend(TENANT, got.getFirst().leaseId(), 500));
    assertEquals(1, outcome.renewed());
    assertEquals(cell.now().plusSeconds(500), outcome.expiresAt());
    assertEquals(
        0,
        EngineResults.await(cell.engine.startExtend(UUID.randomUUID(), got.getFirst().leaseId(), 5))
            .renewed());
    assertEquals(0, EngineResults.await(cell.engine.startExtend(TENANT, "nonsense", 5)).renewed());
  }

  @Test
  void theSameTransactionIdIsStoredOnceAndTheOriginalIsNamed() {
    var first = cell.pushWithId("dedup", "p", "order-1", "a");
    var second = cell.pushWithId("dedup", "p", "order-1", "b");
    assertEquals(Status.QUEUED, first.status());
    assertEquals(Status.DUPLICATE, second.status());
    assertEquals(first.messageId(), second.messageId());
    assertEquals(Status.QUEUED, cell.pushWithId("dedup", "q", "order-1", "c").status());
  }

  @Test
  void aNewGroupSkipsTheBacklogButNotPartitionsThatComeLater() throws Exception {
    cell.push("subscribe", "old", "1");
    var asNew =
        PopRequests.plain(
            TENANT, "subscribe", null, null, null, "fresh", 10, 0, false, 0, 0, true, null);
    assertEquals(List.of(), cell.pop(asNew));
    cell.push("subscribe", "late", "2");
    cell.push("subscribe", "old", "3");
    assertEquals(2, cell.pop(asNew).size());
    assertEquals(
        List.of("1"), texts(cell.pop(request("subscribe", "old", PopRequest.QUEUE_MODE, 1))));
  }

  @Test
  void groupsReadIndependently() throws Exception {
    cell.push("fan", "p", "a");
    assertEquals(1, cell.pop(request("fan", null, "one", 5)).size());
    assertEquals(1, cell.pop(request("fan", null, "two", 5)).size());
    assertEquals(1, cell.pop(request("fan", "p", "three", 5)).size());
  }

  @Test
  void discoveryServesAllQueuesOfANamespace() throws Exception {
    cell.push("ns.one", "p", "a");
    cell.push("ns.two", "p", "b");
    var discovery =
        PopRequests.plain(
            TENANT, null, null, "ns", null, PopRequest.QUEUE_MODE, 10, 0, false, 0, 0, false, null);
    assertEquals(List.of("a", "b"), texts(cell.pop(discovery)).stream().sorted().toList());
  }

  @Test
  void tenantsWithTheSameNamesNeverMeet() throws Exception {
    cell.push("same", "p", "mine");
    var got = cell.pop("same", 10);
    assertEquals(List.of("mine"), texts(got));
    var foreign =
        EngineResults.await(
            cell.engine.startAck(
                Neighbour.TENANT,
                Grants.ALL,
                PopRequest.QUEUE_MODE,
                List.of(
                    EngineFixture.item(
                        got.getFirst(), AckStatus.COMPLETED, got.getFirst().leaseId()))));
    assertEquals(AckOutcome.NOT_OWNED, foreign.getFirst().error());
    assertTrue(cell.ack(got.getFirst(), AckStatus.COMPLETED).success());
  }

  @Test
  void configureMergesReplacesAndResets() {
    var json = JsonNodeFactory.instance;
    var merge = json.objectNode().put("leaseTime", 7).put("retryLimit", 9);
    assertEquals(
        7, cell.engine.configure(TENANT, "conf", null, null, merge, false).options().leaseTime());
    var reset = json.objectNode().putNull("leaseTime");
    var options = cell.engine.configure(TENANT, "conf", null, null, reset, false).options();
    assertEquals(300, options.leaseTime());
    assertEquals(9, options.retryLimit());
    var replaced =
        cell.engine.configure(TENANT, "conf", null, null, json.objectNode(), true).options();
    assertEquals(3, replaced.retryLimit());
  }

  @Test
  void aDeletedQueueIsGoneAndBeginsAnew() throws Exception {
    cell.push("doomed", "p", "a");
    var before = cell.pop("doomed", 1).getFirst().partitionId();
    assertTrue(cell.engine.deleteQueue(TENANT, "doomed"));
    assertFalse(cell.engine.deleteQueue(TENANT, "doomed"));
    assertTrue(cell.engine.queue(TENANT, "doomed", null).isEmpty());
    cell.push("doomed", "p", "b");
    var after = cell.pop("doomed", 5);
    assertEquals(List.of("b"), texts(after));
    assertNotEquals(before, after.getFirst().partitionId());
  }

  @Test
  void whatIsCachedOfADeletedQueueIsForgotten() {
    cell.push("cached", "p", "a".repeat(10_000));
    long with = cell.engine.stats().tailCacheBytes();
    assertTrue(cell.engine.deleteQueue(TENANT, "cached"));
    long without = cell.engine.stats().tailCacheBytes();
    assertTrue(without <= with - 10_000, with + " bytes, then " + without);
  }

  @Test
  void pendingAndProcessingComeFromWatermarks() throws Exception {
    cell.push("counts", "p", "1", "2", "3");
    var got = cell.pop("counts", 2);
    var view = cell.engine.queue(TENANT, "counts", null).orElseThrow();
    assertEquals(3, view.pending());
    assertEquals(2, view.processing());
    cell.ackAll(got);
    view = cell.engine.queue(TENANT, "counts", null).orElseThrow();
    assertEquals(1, view.pending());
    assertEquals(0, view.processing());
    assertEquals(3, view.retained());
  }
}
