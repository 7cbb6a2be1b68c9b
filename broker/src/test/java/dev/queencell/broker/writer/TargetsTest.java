package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.targets.TargetCall.Outcome;
import dev.queencell.broker.api.groups.Groups;
import dev.queencell.broker.api.groups.Stall;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.rule.TargetRules;
import dev.queencell.broker.engine.rule.TargetRules.State;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests in simulation how many calls a target gets, and when, by the outcomes of its calls. */
class TargetsTest {
  // Each is a little longer, so that a rest of that length is over.
  private static final Duration SECOND = Duration.ofSeconds(1).plusMillis(1);
  private static final Duration HOUR = Duration.ofHours(1).plusMillis(1);

  private final Simulation simulation = withKey(1);
  private final SimulatedQueue queue = new SimulatedQueue(simulation, new UUID(1, 1), "q");
  private final SimulatedDeliverer deliverer = new SimulatedDeliverer(queue);

  static Simulation withKey(long seed) {
    var cipher = PayloadCipher.of(List.of("0f".repeat(32)), List.of());
    return new Simulation(seed, 1 << 20, 1 << 20, setup -> setup.with(cipher));
  }

  @AfterEach
  void close() {
    simulation.close();
  }

  private void push(int messages, String text) {
    queue.pushTo(
        "Default", 0, IntStream.range(0, messages).mapToObj(_ -> text).toArray(String[]::new));
  }

  private State state() {
    return TargetRules.state(deliverer.view().target().health());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 20, 400})
  void anHourOfBadGatewaysMakesNoDeadLetter(int backlog) {
    simulation.skipInvariants();
    deliverer.setTarget(10);
    push(backlog, "m");
    int calls = deliverer.deliver(720, Duration.ofSeconds(5), _ -> Outcome.GATEWAY);
    assertEquals(0, queue.view().deadLetters());
    assertEquals(State.FAILING, state());
    assertTrue(calls < 300, calls + " calls");
    deliverer.deliver(90, Duration.ofMinutes(1), _ -> Outcome.COMPLETED);
    assertEquals(0, queue.view().pending());
    assertEquals(State.HEALTHY, state());
  }

  @ParameterizedTest
  @EnumSource(names = {"FAILED", "GATEWAY", "TIMEOUT"})
  void aHundredMessagesThatAlwaysFailDelayNoOther(Outcome failure) {
    simulation.skipInvariants();
    deliverer.setTarget(10);
    push(100, "poison");
    for (int round = 0; round < 3; round++) {
      deliverer.deliver(round * 30, SECOND, _ -> failure);
      push(10, "healthy");
      assertTrue(deliverer.isListed());
      var healthy = deliverer.pop();
      assertEquals(10, healthy.size());
      healthy.forEach(message -> deliverer.end(message, Outcome.COMPLETED));
      assertEquals(100, queue.view().pending());
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"GATEWAY", "TIMEOUT"})
  void messagesThatAlwaysFailDoNotProlongAnOutage(Outcome failure) {
    simulation.skipInvariants();
    deliverer.setTarget(10);
    push(100, "poison");
    assertEquals(10, deliverer.deliver(_ -> Outcome.UNSENT));
    simulation.pass(SECOND);
    assertEquals(100, deliverer.deliver(_ -> failure));
    push(10, "healthy");
    assertEquals(10, deliverer.pop().size());
  }

  @Test
  void postponedJobsSetNoErrorAndSlowNothing() {
    deliverer.setTarget(10);
    queue.configure("'retryLimit':0");
    push(20, "m");
    assertEquals(220, deliverer.deliver(10, SECOND, _ -> Outcome.POSTPONED));
    assertNull(deliverer.view().target().health().lastError());
    assertEquals(0, queue.view().deadLetters());
  }

  @Test
  void aPostponementEndsAnOutage() {
    deliverer.setTarget(8);
    push(8, "m");
    deliverer.deliver(_ -> Outcome.UNSENT);
    simulation.pass(SECOND);
    assertEquals(8, deliverer.deliver(_ -> Outcome.POSTPONED));
    assertEquals(State.HEALTHY, state());
  }

  @Test
  void anUnreachableTargetGetsOneCallAtATimeAndThenDoublesBack() {
    deliverer.setTarget(8);
    push(40, "m");
    assertEquals(8, deliverer.deliver(_ -> Outcome.UNSENT));
    assertEquals(State.FAILING, state());
    assertEquals(5, deliverer.deliver(5, SECOND, _ -> Outcome.UNSENT));
    simulation.pass(SECOND);
    for (int slots : List.of(1, 2, 4, 8, 8)) {
      var got = deliverer.pop();
      assertEquals(slots, got.size());
      assertEquals(1, got.getFirst().deliveries(), "what was not sent is no attempt");
      got.forEach(message -> deliverer.end(message, Outcome.COMPLETED));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4, 9})
  void anEndpointThatTakesFewCallsAtOnceIsKeptBusyAndGetsAllAgainWhenItCan(int capacity) {
    simulation.skipInvariants();
    deliverer.setTarget(10);
    push(1_000, "m");
    int rounds = 50;
    int completed = 0;
    int refused = 0;
    for (int round = 0; round < rounds; round++) {
      var calls = deliverer.pop();
      var taken = calls.subList(0, Math.min(capacity, calls.size()));
      calls.stream().skip(capacity).forEach(message -> deliverer.end(message, Outcome.BUSY));
      simulation.pass(Duration.ofMillis(300));
      taken.forEach(message -> deliverer.end(message, Outcome.COMPLETED));
      completed += taken.size();
      refused += calls.size() - taken.size();
      assertEquals(State.HEALTHY, state());
    }
    assertEquals(rounds * capacity, completed);
    assertTrue(refused < completed / 2, refused + " calls were refused");

    simulation.pass(SECOND);
    for (int round = 0; round < 4; round++) {
      deliverer.pop().forEach(message -> deliverer.end(message, Outcome.COMPLETED));
    }
    assertEquals(10, deliverer.pop().size());
  }

  @Test
  void aJobThatWasOneCallTooManyReturnsAfterTheBriefRest() {
    deliverer.setTarget(2);
    push(2, "m");
    var calls = deliverer.pop();
    deliverer.end(calls.getLast(), Outcome.BUSY);
    deliverer.end(calls.getFirst(), Outcome.COMPLETED);
    assertFalse(deliverer.isListed());
    assertEquals(1, deliverer.deliver(1, Duration.ofMillis(251), _ -> Outcome.COMPLETED));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBriefRunOfRefusalsDoesNotStopATargetUntilItsSlowestCallEnds(boolean unloads) {
    startASlowCall();
    push(20, "m");
    assertEquals(9, deliverer.deliver(_ -> Outcome.BUSY));
    if (unloads) {
      simulation.unload(queue.tenant());
    }

    assertEquals(0, deliverer.deliver(10, SECOND, _ -> Outcome.COMPLETED));
    assertEquals(20, deliverer.deliver(1, SECOND, _ -> Outcome.COMPLETED));
    assertEquals(State.HEALTHY, state());
  }

  @ParameterizedTest
  @ValueSource(strings = {"Default", "other"})
  void aJobThatIsAlwaysRefusedBesideASlowCallLetsTheOthersGoOn(String partition) {
    startASlowCall();
    queue.pushTo(partition, 0, "refused");
    Function<Received, Outcome> endpoint =
        message -> message.payload().text().equals("refused") ? Outcome.BUSY : Outcome.COMPLETED;
    deliverer.deliver(25, SECOND, endpoint);

    for (int round = 0; round < 40; round++) {
      push(5, "healthy");
      deliverer.deliver(2, SECOND, endpoint);
      assertEquals(2, queue.view().pending(), "the slow job and the refused one");
    }
  }

  @Test
  void anEndpointThatIsFullOfSlowCallsIsTriedRarelyAndStaysHealthy() {
    startASlowCall();
    push(20, "m");
    deliverer.pop().stream().skip(3).forEach(message -> deliverer.end(message, Outcome.BUSY));

    assertEquals(9, deliverer.deliver(100, SECOND, _ -> Outcome.BUSY));
    assertEquals(State.HEALTHY, state());
  }

  private void startASlowCall() {
    queue.configure("'delivery':'shared','leaseTime':900");
    deliverer.setTarget(10);
    queue.pushTo("Default", 0, "slow");
    assertEquals(1, deliverer.pop().size());
  }

  @Test
  void fiveRefusalsOfOneCallAtATimeMakeTheRestsLong() {
    deliverer.setTarget(10);
    queue.pushTo("Default", 0, "m");
    assertEquals(1, deliverer.deliver(_ -> Outcome.BUSY));
    for (int restMs : List.of(250, 500, 1_000, 2_000, 10_000, 10_000)) {
      assertEquals(restMs < 10_000 ? State.HEALTHY : State.FAILING, state());
      assertEquals(0, deliverer.deliver(1, Duration.ofMillis(restMs - 1), _ -> Outcome.BUSY));
      assertEquals(1, deliverer.deliver(1, Duration.ofMillis(2), _ -> Outcome.BUSY));
    }
  }

  @Test
  void aBusyTargetRestsAsToldAlsoThroughACrash() {
    deliverer.setTarget(1);
    queue.pushTo("Default", 0, "m");
    deliverer.end(deliverer.pop().getFirst(), Outcome.BUSY, 60);
    simulation.kill();
    var parked = deliverer.startPop(100_000);
    simulation.passBeyond(59);
    assertFalse(parked.isDone());
    simulation.pass(SECOND);
    assertEquals(1, parked.getNow(List.of()).size());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void messagesThatAlwaysFindTheTargetBusyStarveNoOtherAndUseNoRetry(int refused) {
    deliverer.setTarget(1);
    queue.configure("'partitionConcurrency':1");
    push(refused, "refused");
    push(5, "healthy");
    deliverer.deliver(
        30,
        Duration.ofSeconds(5),
        message -> message.payload().text().equals("refused") ? Outcome.BUSY : Outcome.COMPLETED);
    simulation.kill();
    simulation.pass(HOUR);
    for (int i = 0; i < refused; i++) {
      var message = deliverer.pop().getFirst();
      assertEquals(1, message.deliveries());
      deliverer.end(message, Outcome.COMPLETED);
    }
    assertEquals(0, queue.view().pending());
  }

  @ParameterizedTest
  @ValueSource(ints = {20, 40})
  void manyMessagesThatAlwaysFindTheTargetBusyDoNotTakeAllItsCalls(int outageMinutes) {
    simulation.skipInvariants();
    deliverer.setTarget(10);
    push(20, "refused");
    // The brief rests, which end with the fifth refusal.
    deliverer.deliver(4, Duration.ofSeconds(2), _ -> Outcome.BUSY);
    deliverer.deliver(2 * outageMinutes, Duration.ofSeconds(30), _ -> Outcome.BUSY);
    push(1, "healthy");

    // About seven calls, since each rest is a tenth of the outage.
    deliverer.deliver(
        2 * outageMinutes,
        Duration.ofSeconds(30),
        message -> message.payload().text().equals("refused") ? Outcome.BUSY : Outcome.COMPLETED);

    assertEquals(20, queue.view().pending());
  }

  @Test
  void aTargetIsStoppedAfterThreeUnreachableDaysAndKeepsItsMessages() {
    simulation.skipInvariants();
    deliverer.setTarget(1);
    queue.pushTo("Default", 0, "m");
    deliverer.deliver(71, HOUR, _ -> Outcome.UNSENT);
    assertEquals(State.FAILING, state());
    deliverer.deliver(1, HOUR, _ -> Outcome.UNSENT);
    assertEquals(State.STOPPED, state());
    assertEquals(0, deliverer.deliver(2, HOUR, _ -> Outcome.COMPLETED));
    deliverer.setTarget(1);
    assertEquals(1, deliverer.deliver(_ -> Outcome.COMPLETED));
  }

  @Test
  void aResetRestoresTheRetriesOfATarget() {
    deliverer.setTarget(1);
    queue.configure("'retryLimit':2,'retryDelay':100");
    assertEquals(List.of(2, 100, 0), retries());
    simulation.engine().configure(queue.tenant(), queue.name(), null, null, Json.object(), true);
    assertEquals(List.of(12, 5_000, 3_600_000), retries());
    queue.configure("'retryLimit':null");
    assertEquals(List.of(12, 5_000, 3_600_000), retries());
  }

  private List<Integer> retries() {
    var options = queue.view().options();
    return List.of(options.retryLimit(), options.retryDelay(), options.retryDelayMax());
  }

  @Test
  void aParkedPopGetsASlotThatAnotherPartitionFrees() {
    deliverer.setTarget(1);
    queue.pushToPartitions(2, "m");
    var first = deliverer.pop();
    var parked = deliverer.startPop(10_000);
    assertFalse(parked.isDone());
    deliverer.end(first.getFirst(), Outcome.COMPLETED);
    assertEquals(1, parked.getNow(List.of()).size());
    assertFalse(deliverer.isListed());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void aCutCallFreesItsSlotAndItsJobReturnsAfterTheTimeLimitWithoutUsingARetry(int ofPartition) {
    deliverer.setTarget(2);
    queue.configure(
        "'retryLimit':0,'retryLimitCounts':'deliveries','partitionConcurrency':" + ofPartition);
    push(2, "cut");
    push(5, "other");
    deliverer.pop().forEach(message -> deliverer.cut(message, 20));
    simulation.kill();
    simulation.unload(queue.tenant());

    var others = deliverer.pop();
    assertEquals(List.of("other", "other"), SimulatedQueue.texts(others));
    others.forEach(message -> deliverer.end(message, Outcome.COMPLETED));
    assertEquals(3, deliverer.deliver(19, SECOND, _ -> Outcome.COMPLETED));
    assertEquals(2, deliverer.deliver(2, SECOND, _ -> Outcome.COMPLETED));
    assertEquals(0, queue.view().deadLetters());
    assertNull(deliverer.view().target().health().lastError());
  }

  @ParameterizedTest
  @ValueSource(strings = {"'delivery':'ordered'", "'delivery':'shared','partitionConcurrency':1"})
  void aPartitionWithOneCallAtATimeWaitsForItsCutCallAndOthersGoOn(String options) {
    queue.configure(options);
    deliverer.setTarget(2);
    queue.pushTo("a", 0, "cut");
    queue.pushTo("b", 0, "cut");
    deliverer.pop().forEach(message -> deliverer.cut(message, 20));
    queue.pushTo("a", 0, "behind");
    queue.pushTo("c", 0, "other");

    assertEquals(1, deliverer.deliver(19, SECOND, _ -> Outcome.COMPLETED));
    simulation.pass(SECOND);
    assertEquals(List.of("cut", "cut"), SimulatedQueue.texts(deliverer.pop()));
  }

  @Test
  void aTargetWithOneCallAtATimeWaitsForItsCutCallAlsoAfterAPut() {
    deliverer.setTarget(2);
    queue.pushTo("Default", 0, "cut");
    deliverer.cut(deliverer.pop().getFirst(), 20);
    deliverer.setTarget(1);
    queue.pushTo("another", 0, "other");

    assertEquals(0, deliverer.deliver(19, SECOND, _ -> Outcome.COMPLETED));
    assertEquals(2, deliverer.deliver(1, SECOND, _ -> Outcome.COMPLETED));
  }

  @Test
  void aListingWithoutAPopIsRepeatedEverMoreRarely() {
    simulation.restartUnloadingAtOnce(true);
    deliverer.setTarget(1);
    queue.pushTo("Default", 0, "m");
    int listings = 0;
    for (int second = 0; second < 100; second++) {
      while (deliverer.isListed()) {
        listings++;
      }
      assertFalse(simulation.isResident(queue.tenant()));
      simulation.pass(SECOND);
    }
    assertEquals(7, listings);
  }

  /** Lets listings pass without a pop, until the next one is a minute away. */
  private void ignoreListings() {
    for (int listings = 0; listings < 7; simulation.pass(SECOND)) {
      listings += deliverer.isListed() ? 1 : 0;
    }
    assertFalse(deliverer.isListed());
  }

  @Test
  void aProxyThatStartsGetsAtOnceTheListingsThatItsPredecessorLeftUnanswered() {
    deliverer.setTarget(1);
    queue.pushTo("Default", 0, "m");
    ignoreListings();
    deliverer.restart();
    assertEquals(1, deliverer.deliver(_ -> Outcome.COMPLETED));
  }

  @Test
  void aProxyThatStartsLoadsNoTenantForAnUnansweredListing() {
    deliverer.setTarget(1);
    queue.pushTo("Default", 0, "m");
    ignoreListings();
    simulation.unload(queue.tenant());
    deliverer.restart();
    simulation.pass(SECOND);
    assertFalse(deliverer.isListed());
    assertFalse(simulation.isResident(queue.tenant()));
  }

  @Test
  void aFailingTargetKeepsItsBackoffWhenAProxyStarts() {
    deliverer.setTarget(1);
    queue.pushTo("Default", 0, "m");
    deliverer.deliver(100, SECOND, _ -> Outcome.UNSENT);
    while (deliverer.deliver(_ -> Outcome.UNSENT) == 0) {
      simulation.pass(SECOND);
    }
    deliverer.restart();
    assertEquals(0, deliverer.deliver(5, SECOND, _ -> Outcome.UNSENT));
  }

  @Test
  void neitherAnIdleTargetNorOneWithoutADelivererLoadsItsTenant() {
    simulation.restartUnloadingAtOnce(true);
    deliverer.setTarget(1);
    queue.pushTo("Default", 0, "m");
    var loads = new int[1];
    simulation.listen(
        new Simulation.Listener() {
          @Override
          public void tenantLoaded() {
            loads[0]++;
          }
        });
    simulation.restartUnloadingAtOnce(false);
    simulation.pass(Duration.ofMinutes(1));
    simulation.unload(queue.tenant());
    loads[0] = 0;
    simulation.pass(Duration.ofMinutes(10));
    assertEquals(0, loads[0]);
    assertEquals(1, deliverer.deliver(_ -> Outcome.COMPLETED));
    simulation.pass(HOUR);
    simulation.unload(queue.tenant());
    assertEquals(0, deliverer.deliver(10, Duration.ofMinutes(1), _ -> Outcome.COMPLETED));
    assertEquals(1, loads[0]);
  }

  @ParameterizedTest
  @EnumSource(names = {"UNSENT", "GATEWAY", "GONE"})
  void theStallOfAFailingTargetIsNotOneWithoutConsumers(Outcome failure) {
    deliverer.setTarget(1);
    queue.pushTo("Default", 0, "m");
    deliverer.deliver(40, Duration.ofSeconds(10), _ -> failure);
    var group =
        new Groups(simulation.engine().calls()).list(queue.tenant(), null).toList().getFirst();
    assertEquals("failing", group.alarm().orElse(null));
    assertTrue(group.targetTrouble().isPresent());
    assertEquals("failing", Stall.of(group, Duration.ofMinutes(5)).orElseThrow().cause().word());
  }
}
