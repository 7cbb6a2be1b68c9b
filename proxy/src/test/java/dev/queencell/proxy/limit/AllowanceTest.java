package dev.queencell.proxy.limit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.proxy.body.Messages;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.TestLimits;
import dev.queencell.proxy.limit.Allowance.Purpose;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a cluster at its rate limits can still push, consume and be scraped, on a clock that
 * the test moves.
 */
class AllowanceTest implements Allowance.Notes {
  private static final long MIB = 1 << 20;
  private static final ClusterView FREE =
      TestClusters.of(
          "free",
          new TestLimits()
              .with(PlanLimit.MAX_REQ_PER_SEC, 5)
              .with(PlanLimit.REQ_BURST, 25)
              .with(PlanLimit.MAX_MSGS_PER_SEC, 20)
              .with(PlanLimit.MSGS_BURST, 100)
              .with(PlanLimit.MAX_BYTES_PER_SEC, MIB)
              .build());

  private final ManualClock clock = new ManualClock();
  private final CellUse cell = new CellUse(clock, null);
  private final List<String> blocked = new ArrayList<>();
  private long leftMs = 30_000;

  @Override
  public void blocked(ClusterView cluster, String limit) {
    blocked.add(limit);
  }

  @Override
  public void wouldBlock(ClusterView cluster, String limit) {
    throw new AssertionError("limits are enforced");
  }

  @Test
  void aClusterWhoseProducersNeverPauseStillDrains() {
    int pushed = 0;
    int acknowledged = 0;
    for (int tick = 0; tick < 6_000; tick++) {
      while (passes(Purpose.PRODUCE)) {
        pushed++;
      }
      if (acknowledged < pushed && passes(Purpose.CONSUME)) {
        assertTrue(passes(Purpose.SETTLE));
        acknowledged++;
      }
      clock.pass(Duration.ofMillis(10));
    }
    assertEquals(pushed, acknowledged, 1);
    assertEquals(25 + 5 * 60, pushed + 2 * acknowledged, 5, "requests keep the plan's rate");
  }

  @Test
  void aClusterAtItsLimitsIsScrapedEveryTwoSecondsAndNoMoreOften() {
    int scraped = 0;
    for (int second = 0; second <= 60; second++) {
      while (passes(Purpose.PRODUCE)) {
        request().moved(MIB);
      }
      while (passes(Purpose.SCRAPE)) {
        scraped++;
      }
      clock.pass(Duration.ofSeconds(1));
    }
    assertEquals(5 + 30, scraped);

    clock.pass(Duration.ofSeconds(1));
    var scrape = request();
    scrape.takeRequest(Purpose.SCRAPE);
    assertEquals(0, scrape.bytesPauseMs());
  }

  @ParameterizedTest
  @CsvSource({"1, 1, 1", "1, 1, 8", "10, 10, 1", "100, 1, 8"})
  void workersWithABacklogLeaveASlowProducerItsPushes(int batch, int acks, int pushSize) {
    int seconds = 600;
    long requests = 0;
    long messages = 0;
    for (int tick = 1; tick <= 10 * seconds; tick++) {
      while (passes(Purpose.CONSUME)) {
        var pop = request();
        long delivered = pop.takeBatch(batch);
        pop.debitDelivered(delivered);
        pop.end();
        for (int i = 0; i < acks; i++) {
          assertTrue(passes(Purpose.SETTLE));
        }
        requests += 1 + acks;
        messages += delivered;
      }
      if (tick % 20 == 0) {
        var push = request();
        push.takeRequest(Purpose.PRODUCE);
        push.takeMessages(pushSize);
        requests++;
        messages += pushSize;
      }
      clock.pass(Duration.ofMillis(100));
    }
    assertTrue(requests >= 5L * seconds, "the workers get the rest of the rate: " + requests);
    // Acknowledgements beyond the overdraft are free, so only one for each pop surely counts.
    assertTrue(acks > 1 || requests <= 75 + 5L * seconds, requests + " requests");
    assertTrue(messages <= 200 + 20 * seconds, messages + " messages");
  }

  @Test
  void popsAloneKeepTheBurst() {
    for (int i = 0; i < 25; i++) {
      assertTrue(passes(Purpose.CONSUME));
    }
    assertFalse(passes(Purpose.CONSUME));
    assertEquals(List.of("requests"), blocked);
  }

  @Test
  void aFloodOfAcknowledgementsIsSlowedAndNeverDenied() {
    long pauseMs = 0;
    for (int i = 0; i < 1_000; i++) {
      pauseMs = request().takeRequest(Purpose.SETTLE);
    }
    assertEquals(Visitors.PAUSE_MS_MAX, pauseMs);
    assertFalse(passes(Purpose.OTHER), "they took their tokens");

    clock.pass(Duration.ofSeconds(11));
    assertTrue(passes(Purpose.CONSUME), "the debt is bounded");
  }

  @Test
  void aPopGetsWhatTheBucketAllowsAndAtLeastOneMessage() {
    var first = request();
    assertEquals(100, first.takeBatch(10_000));
    var beside = request();
    assertEquals(1, beside.takeBatch(10_000));
    beside.end();
    first.debitDelivered(100);
    first.end();
    assertEquals(1, request().takeBatch(10_000));

    clock.pass(Duration.ofSeconds(2));
    assertEquals(40, request().takeBatch(10_000));
  }

  @Test
  void aPushLeavesPopsAsManyMessagesAsItTook() {
    request().takeMessages(100);
    assertEquals(100, request().takeBatch(10_000));
  }

  @Test
  void aPushEarnsOnePopForEachOfItsMessages() {
    var push = request();
    push.takeRequest(Purpose.PRODUCE);
    push.takeMessages(10);
    assertEquals(24, passing(Purpose.OTHER), "the rest of the burst");

    assertEquals(10, passing(Purpose.CONSUME));
  }

  @Test
  void acknowledgementsThatEmptyTheBucketLeaveAProducerItsShare() {
    assertEquals(100, passing(Purpose.SETTLE));

    assertTrue(passes(Purpose.PRODUCE));
    assertFalse(passes(Purpose.OTHER), "the bucket is empty");
  }

  @Test
  void lookupsHaveThePlansRateAgainWhileWorkersKeepTheBucketInDebt() {
    long lookups = 0;
    for (int second = 0; second <= 60; second++) {
      passing(Purpose.SETTLE);
      lookups += passing(Purpose.LOOKUP);
      assertFalse(passes(Purpose.OTHER));
      clock.pass(Duration.ofSeconds(1));
    }
    assertEquals(25 + 5 * 60, lookups);
  }

  @Test
  void lookupsUseTheRequestBucketFirst() {
    assertEquals(25 + 25, passing(Purpose.LOOKUP));
    assertFalse(passes(Purpose.OTHER));
  }

  @Test
  void aPushIsToldToWaitForItsShareAndNotForTheWorkersDebt() {
    passing(Purpose.SETTLE);
    passing(Purpose.PRODUCE);
    request().debitDelivered(1_000);
    request().takeMessages(100);

    var ofRequests = assertThrows(Denial.class, () -> request().takeRequest(Purpose.PRODUCE));
    var ofMessages = assertThrows(Denial.class, () -> request().takeMessages(10));

    assertEquals(1, ofRequests.retrySeconds());
    assertEquals(2, ofMessages.retrySeconds());
  }

  @Test
  void aSendWaitsForItsShareWithoutQueueingBehindAReceive() throws Exception {
    passing(Purpose.SETTLE);
    passing(Purpose.PRODUCE);
    // Spends the pops that those pushes have earned.
    passing(Purpose.CONSUME);
    var receiveWaitMs = new AtomicLong(60_000);
    var receiveAsks = new Semaphore(0);
    var receive = request();
    receive.waitForTokens(() -> {
      receiveAsks.release();
      return receiveWaitMs.get();
    });
    var receiving =
        Thread.startVirtualThread(new FutureTask<>(() -> receive.takeRequest(Purpose.CONSUME)));
    // By its third look at the time left, the receive is first in its queue.
    receiveAsks.acquire(3);
    var send = request();
    send.waitForTokens(() -> {
      clock.pass(Duration.ofMillis(400));
      return 5_000;
    });

    try {
      assertEquals(0, send.takeRequest(Purpose.PRODUCE));
    } finally {
      receiveWaitMs.set(0);
      receiving.join();
    }
  }

  @Test
  void aSendWhoseClientHasGivenUpLeavesTheTokenForWhichItHasWaited() {
    passing(Purpose.PRODUCE);
    var send = request();
    send.waitForTokens(
        new TokenWait() {
          @Override
          public long leftMs() {
            return 5_000;
          }

          @Override
          public boolean isAbandoned() {
            clock.pass(Duration.ofMillis(200));
            return true;
          }
        });

    assertThrows(AbandonedException.class, () -> send.takeRequest(Purpose.PRODUCE));
    assertEquals(1, passing(Purpose.PRODUCE));
  }

  @Test
  void messagesThatNoWaitAdmitsGetNoRetryAdvice() {
    for (int burst : List.of(0, 100)) {
      var cluster =
          TestClusters.of(
              "small", TestLimits.like(FREE.limits()).with(PlanLimit.MSGS_BURST, burst).build());
      var rules = new Allowance.Rules(1_000, 1, () -> true, null, this);
      var allowance = new Allowance(rules, cluster, cell.of(cluster), () -> 30_000);
      var messages = new Messages(burst + 1, 0, 0);
      var denial = assertThrows(Denial.class, () -> allowance.checkSizes(messages, true));
      assertEquals(Denial.Reason.ITEMS, denial.reason());
    }
  }

  @Test
  void aPushGetsNoRetryAdviceAtARequestBurstOfZero() {
    var cluster =
        TestClusters.of(
            "closed", TestLimits.like(FREE.limits()).with(PlanLimit.REQ_BURST, 0).build());
    var rules = new Allowance.Rules(1_000, 1, () -> true, null, this);
    var allowance = new Allowance(rules, cluster, cell.of(cluster), () -> 30_000);
    var denial = assertThrows(Denial.class, () -> allowance.takeRequest(Purpose.PRODUCE));
    assertEquals(0, denial.retrySeconds());
  }

  @Test
  void noRequestIsTooLargeForTheByteRate() {
    var large = request();
    assertEquals(0, large.bytesPauseMs());
    large.moved(100 * MIB);
    var denial = assertThrows(Denial.class, () -> request().bytesPauseMs());
    assertEquals(Denial.Reason.BYTES, denial.reason());
    clock.pass(Duration.ofSeconds(100));
    assertEquals(0, request().bytesPauseMs());
  }

  @Test
  void bytesBeyondTheRatePauseTheNextRequestsInTurn() {
    request().moved(2 * MIB);
    assertEquals(0, request().bytesPauseMs());

    request().moved(3 * MIB);
    cell.of(FREE).noteLargeResponse(MIB);
    assertEquals(3_000, (double) request().bytesPauseMs(), 1);
    assertEquals(4_000, (double) request().bytesPauseMs(), 1);

    leftMs = 1_000;
    assertThrows(Denial.class, () -> request().bytesPauseMs(), "beyond the deadline");
    leftMs = 30_000;
    request().moved(30 * MIB);
    assertEquals(
        Denial.Reason.BYTES, assertThrows(Denial.class, () -> request().bytesPauseMs()).reason());
  }

  @Test
  void theBytesThatAPausedRequestHasReservedComeBackWhenItResumes() {
    request().moved(5 * MIB);
    cell.of(FREE).noteLargeResponse(MIB);
    var paused = request();
    double pauseMs = (double) paused.bytesPauseMs();

    paused.resume();

    assertEquals(pauseMs, (double) request().bytesPauseMs(), 1);
  }

  @ParameterizedTest
  @CsvSource({
    "10, 500, true,",
    "11, 500, true, ITEMS",
    "10, 501, true, SIZE",
    "100, 500, false,",
    "101, 500, false, ITEMS"
  })
  void aPushMayBeExactlyAsLargeAsThePlanSays(
      int messages, int largestBytes, boolean isBatch, Denial.Reason reason) throws Throwable {
    var limits =
        TestLimits.like(FREE.limits())
            .with(PlanLimit.MAX_BATCH_ITEMS, 10)
            .with(PlanLimit.MAX_PAYLOAD_BYTES, 500);
    var request = request(TestClusters.of("small", limits.build()));
    Executable check = () -> request.checkSizes(new Messages(messages, 0, largestBytes), isBatch);

    if (reason == null) {
      check.execute();
    } else {
      assertEquals(reason, assertThrows(Denial.class, check).reason());
    }
  }

  @Test
  void aPushThatTheBrokerRefusesGetsItsMessageTokensBack() {
    var wholeBurst = new Messages(100, 0, 1);
    var refused = request();
    refused.admit(wholeBurst);
    assertThrows(Denial.class, () -> request().admit(wholeBurst));

    refused.refusedByBroker(Denial.Reason.ITEMS);

    request().admit(wholeBurst);
    assertEquals(List.of(Denial.Reason.MESSAGES.label(), Denial.Reason.ITEMS.label()), blocked);
  }

  @Test
  void idleWorkersWithoutASlotLeaveASlowProducerItsPushes() {
    var limits = TestLimits.like(FREE.limits()).with(PlanLimit.MAX_PARKED_POPS, 0);
    var cluster = TestClusters.of("small", limits.build());
    int pops = 0;
    for (int second = 1; second <= 120; second++) {
      while (!request(cluster).use().isOutOfRequests()) {
        var pop = request(cluster);
        pop.takeRequest(Purpose.CONSUME);
        assertFalse(pop.park());
        pops++;
      }
      request(cluster).takeRequest(Purpose.PRODUCE);
      clock.pass(Duration.ofSeconds(1));
    }
    assertEquals(25 + 4 * 120, pops, 5, "pops and pushes together keep the plan's rate");
  }

  @Test
  void aPopHoldsItsWaitingSlotAndItsBatchUntilItEnds() {
    var limits = TestLimits.like(FREE.limits()).with(PlanLimit.MAX_PARKED_POPS, 1);
    var cluster = TestClusters.of("small", limits.build());
    var first = request(cluster);
    assertTrue(first.park());
    assertEquals(100, first.takeBatch(100));
    assertFalse(request(cluster).park());
    assertEquals(1, request(cluster).takeBatch(100));

    assertTrue(first.unpark());
    first.end();

    assertTrue(request(cluster).park());
    assertEquals(99, request(cluster).takeBatch(100));
  }

  @Test
  void aSessionOrAddressThatFloodsPausesAlone() {
    var visitors = new Visitors(clock);
    var one = InetAddress.ofLiteral("2001:db8::1");
    for (int i = 0; i < 5_000; i++) {
      visitors.callPauseMs(one, "script");
      visitors.refusalPauseMs(one, 1);
    }
    assertEquals(Visitors.PAUSE_MS_MAX, visitors.callPauseMs(one, "script"));
    assertFalse(visitors.tryCall(one, "script"));
    assertEquals(0, visitors.callPauseMs(one, "person"));
    assertEquals(
        Visitors.PAUSE_MS_MAX, visitors.refusalPauseMs(InetAddress.ofLiteral("2001:db8::2"), 1));
    assertEquals(0, visitors.refusalPauseMs(InetAddress.ofLiteral("192.0.2.1"), 1));
  }

  private Allowance request() {
    return request(FREE);
  }

  private Allowance request(ClusterView cluster) {
    var rules = new Allowance.Rules(1_000, 10, () -> true, null, this);
    return new Allowance(rules, cluster, cell.of(cluster), () -> leftMs);
  }

  /** Sends 100 requests at one instant, and returns how many pass. */
  private long passing(Purpose purpose) {
    return IntStream.range(0, 100).filter(_ -> passes(purpose)).count();
  }

  private boolean passes(Purpose purpose) {
    try {
      request().takeRequest(purpose);
      return true;
    } catch (Denial e) {
      return false;
    }
  }
}
