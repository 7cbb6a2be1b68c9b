package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.COMPLETED;
import static dev.queencell.broker.engine.AckStatus.FAILED;
import static dev.queencell.broker.engine.AckStatus.POSTPONE;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.Received;
import dev.queencell.testsupport.TestSeed;
import dev.queencell.testsupport.TestSize;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the jobs which return to a {@code shared} partition starve neither its other jobs nor
 * each other. A job whose text begins with "p" returns for ever; unless a test names a {@link Way},
 * by postponement.
 */
class ReturningTurnsTest {
  private static final int SHORT_MS = 1_000;

  /** A wait that is spent in a row, outside memory. */
  private static final int LONG_MS = 6_000;

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue =
      new SimulatedQueue(simulation, UUID.randomUUID(), "q")
          .configure("'delivery':'shared','retryLimit':100000,'retryDelay':0");

  /** How a job returns. */
  enum Way {
    POSTPONE,
    RETRY,
    FAILED,
    GIVE_BACK,
    EXPIRY
  }

  private static final MessageLimits SHORT_LEASE =
      new MessageLimits(PlanHeaders.NO_LIMIT, 1, true, null);

  @AfterEach
  void close() {
    simulation.close();
  }

  private static String[] jobs(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + i).toArray(String[]::new);
  }

  private static AckItem item(Received job, AckStatus status, int waitMs, boolean perMessage) {
    var named = SimulatedQueue.item(job, status);
    return new AckItem(
        named.transactionId(),
        named.partitionId(),
        status,
        named.leaseId(),
        null,
        perMessage,
        named.offset(),
        waitMs,
        null);
  }

  private void ack(Received job, AckStatus status, int waitMs) {
    assertTrue(queue.ack(item(job, status, waitMs, true)).getFirst().success());
  }

  private void sendBack(Received job, Way way, int waitMs) {
    if (way != Way.EXPIRY) {
      ack(job, AckStatus.valueOf(way.name()), waitMs);
    }
  }

  private static boolean returns(String text) {
    return text.startsWith("p");
  }

  /** Pops, returns or completes each job, and lets the time of their handlers pass. */
  private List<String> work(int batch, int waitMs, int jobMs) {
    var got = queue.pop(batch);
    got.forEach(job -> ack(job, returns(job.payload().text()) ? POSTPONE : COMPLETED, waitMs));
    simulation.pass(Duration.ofMillis((long) jobMs * Math.max(1, got.size())));
    return texts(got);
  }

  /** Pushes jobs, returns them, and lets some time pass after they are due. */
  private void postponeAll(int count, int waitMs, int dueForMs) {
    queue.push(jobs("p", count));
    work(count, waitMs, 0);
    simulation.pass(Duration.ofMillis(waitMs + dueForMs));
  }

  /** The due jobs are in memory, offloaded because no pop took them, or deferred. */
  @ParameterizedTest
  @CsvSource({"1000,100", "1000,8000", "6000,2000"})
  void eachKindGetsHalfOfTheDeliveriesAndEitherFillsThePop(int waitMs, int dueForMs) {
    postponeAll(120, waitMs, dueForMs);
    queue.push(jobs("n", 200));

    for (int batch : List.of(1, 2, 3, 10)) {
      var got = new ArrayList<String>();
      IntStream.range(0, 6).forEach(_ -> got.addAll(work(batch, 600_000, 0)));
      assertEquals(6 * batch, got.size());
      double postponed = got.stream().filter(ReturningTurnsTest::returns).toList().size();
      assertEquals(3.0 * batch, postponed, 2);
    }
    assertEquals(150, work(150, 600_000, 0).size());
  }

  @Test
  void postponedJobsFillWhatTheOthersLeave() {
    postponeAll(20, SHORT_MS, 100);
    queue.push("n0");
    assertEquals(List.of("p0", "p1", "p2", "p3", "n0"), work(5, SHORT_MS, 0));
  }

  @Test
  void delayedJobsBehindADeferredPostponedOneFillThePop() {
    postponeAll(1, LONG_MS, 0);
    queue.pushTo("p", 8, jobs("delayed", 300));
    simulation.pass(Duration.ofSeconds(10));
    queue.push(jobs("n", 100));
    assertEquals(200, queue.pop(200).size());
  }

  @Test
  void deferredPostponedJobsFillWhatThoseInMemoryLeave() {
    queue.push(jobs("p-long", 200));
    work(200, LONG_MS, 0);
    postponeAll(1, SHORT_MS, 10_000);

    for (int pop = 0; pop < 10; pop++) {
      var got = queue.pop(10);
      assertEquals(10, got.size());
      got.forEach(job -> ack(job, job.payload().text().equals("p0") ? POSTPONE : COMPLETED, 0));
      simulation.pass(Duration.ofMillis(100));
    }
  }

  /** The worker pauses for so long that each pop finds all due jobs offloaded. */
  @Test
  void aPostponedJobThatComesAloneIsNotPassedOverWhileOtherPartitionsAreRead() {
    simulation.runReadsFirst();
    queue.push("p-first", "p-alone");
    var both = queue.pop(2);
    queue.ack(item(both.getLast(), FAILED, 0, false));
    ack(queue.pop(1).getFirst(), POSTPONE, SHORT_MS);
    ack(both.getFirst(), POSTPONE, SHORT_MS);
    queue.pushToPartitions(4, "p-other");
    work(10, SHORT_MS, 0);

    var got = new ArrayList<String>();
    for (int pop = 0; pop < 16; pop++) {
      simulation.pass(Duration.ofSeconds(8));
      got.addAll(work(10, SHORT_MS, 0));
    }
    assertTrue(got.stream().filter("p-alone"::equals).count() >= 4, got::toString);
  }

  @ParameterizedTest
  @EnumSource
  void jobsThatReturnAlternateWithNewOnesAndWithEachOther(Way way) {
    queue.push(jobs("p", 3));
    queue.pop(3, null, SHORT_LEASE).forEach(job -> sendBack(job, way, SHORT_MS));
    queue.push(jobs("n", 4));

    var got = new ArrayList<String>();
    for (int pop = 0; pop < 9; pop++) {
      simulation.pass(Duration.ofSeconds(2));
      var job = queue.pop(1, null, SHORT_LEASE).getFirst();
      got.add(job.payload().text());
      if (returns(got.getLast())) {
        sendBack(job, way, SHORT_MS);
      } else {
        ack(job, COMPLETED, -1);
      }
    }
    assertEquals(List.of("p0", "n0", "p1", "n1", "p2", "n2", "p0", "n3", "p1"), got);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailedJobTakesItsTurnAmongPostponedOnes(boolean isOffloaded) {
    queue.push("p0", "failed", "p1");
    queue
        .pop(3)
        .forEach(job -> ack(job, returns(job.payload().text()) ? POSTPONE : FAILED, SHORT_MS));
    queue.push("n0", "n1");
    simulation.pass(Duration.ofSeconds(isOffloaded ? 8 : 2));

    var got = IntStream.range(0, 5).mapToObj(_ -> work(1, 600_000, 0).getFirst());
    assertEquals(List.of("p0", "n0", "failed", "n1", "p1"), got.toList());
  }

  @Test
  void aDelayedJobIsNewAndSoWaitsForNoRound() {
    queue.pushTo("p", 2, "delayed");
    postponeAll(30, SHORT_MS, 2_000);
    assertEquals(List.of("delayed", "p0"), work(2, SHORT_MS, 0));
  }

  @ParameterizedTest
  @CsvSource({"unload,1000", "unload,6000", "kill,1000", "kill,6000"})
  void aWorkerThatPopsOneJobAfterEachLoadReachesEveryJob(String upset, int waitMs) {
    postponeAll(5, waitMs, 0);
    queue.push("n0", "n1");

    var got = new ArrayList<String>();
    for (int run = 0; run < 12; run++) {
      simulation.pass(Duration.ofSeconds(20));
      if (upset.equals("kill")) {
        simulation.kill();
      } else {
        simulation.unload(queue.tenant());
      }
      got.addAll(work(1, waitMs, 0));
    }
    assertEquals(List.of("n0", "n1"), List.of(got.get(1), got.get(3)));
    assertEquals(Set.of(jobs("p", 5)), Set.copyOf(got.subList(4, 12)));
  }

  @Test
  void anOldJobGetsItsTurnWhileNewJobsKeepComingAndArePostponed() {
    postponeAll(40, SHORT_MS, 100);
    queue.push(jobs("p-later", 300));

    var got = IntStream.range(0, 300).mapToObj(_ -> work(1, SHORT_MS, 100).getFirst()).toList();
    assertTrue(got.subList(2, 300).contains("p0"), got::toString);
  }

  @Test
  void aDelayedJobBehindDeferredPostponedOnesWaitsForNoRoundOfThoseInMemory() {
    queue.push(jobs("p-long", 100));
    work(100, LONG_MS, 0);
    queue.pushTo("p", 8, "delayed");
    postponeAll(400, SHORT_MS, 10_000);

    var got = IntStream.range(0, 30).mapToObj(_ -> work(10, SHORT_MS, 100)).flatMap(List::stream);
    assertTrue(got.anyMatch("delayed"::equals));
  }

  @Test
  void aPostponedJobThatComesAloneTakesEverySecondPop() {
    queue.push("p0");
    queue.ack(queue.pop(1), FAILED);
    work(1, SHORT_MS, 2_000);
    queue.push(jobs("n", 30));

    var sizes = IntStream.range(0, 6).mapToObj(_ -> work(10, SHORT_MS, 2_000).size());
    assertEquals(List.of(10, 1, 10, 1, 10, 1), sizes.toList());
  }

  @Test
  void offloadedPostponedJobsAreDeliveredAtThePlansLimit() {
    postponeAll(100, SHORT_MS, 8_000);
    queue.push(jobs("n", 10));

    var limits = MessageLimits.ordinary(2);
    for (int i = 0; i < 80; i++) {
      assertEquals(1, queue.pop(1, null, limits).size());
    }
  }

  /** Each way by itself, and all of them mixed. */
  static Stream<Arguments> waysAndSeeds() {
    var ways =
        Stream.concat(Stream.of(Way.values()).map(List::of), Stream.of(List.of(Way.values())));
    return ways.flatMap(some ->
        LongStream.range(0, TestSize.of(1, 10))
            .mapToObj(i -> Arguments.of(some, TestSeed.get() + i)));
  }

  /**
   * Far more jobs are due than the worker does in 5 s, so that they are offloaded. Some fail before
   * they return in their way, and some of those then come alone.
   */
  @ParameterizedTest
  @MethodSource("waysAndSeeds")
  void everyDueJobIsDeliveredWhileOthersReturnForEver(List<Way> ways, long seed) {
    var random = new SplittableRandom(seed + ways.toString().hashCode());
    int batch = 1 + random.nextInt(2) * random.nextInt(8);
    var returning = List.of(jobs("p", 120));
    var others = List.of(jobs("n", 60));
    queue.push(returning.toArray(String[]::new));
    others.forEach(text -> queue.pushTo("p", random.nextInt(4) == 0 ? 10 : 0, text));

    var failed = new HashSet<String>();
    var completed = new ArrayList<String>();
    var turns = new HashMap<String, Integer>();
    Predicate<String> lacksTurns = text -> turns.getOrDefault(text, 0) < 3;
    // A deferred job waits at worst for twice the 120 others to be loaded, and then for two rounds.
    for (int pop = 0; pop < 2_500; pop++) {
      if (completed.size() == others.size() && returning.stream().noneMatch(lacksTurns)) {
        break;
      }
      var got = queue.pop(batch, null, SHORT_LEASE);
      for (var job : got) {
        var text = job.payload().text();
        int waitMs = random.nextInt(3) == 0 ? LONG_MS : SHORT_MS;
        if (job.deliveries() == 1 && random.nextInt(8) == 0 && failed.add(text)) {
          queue.ack(item(job, FAILED, waitMs, random.nextBoolean()));
        } else if (returns(text)) {
          sendBack(job, ways.get(random.nextInt(ways.size())), waitMs);
          turns.merge(text, 1, Integer::sum);
        } else {
          ack(job, COMPLETED, -1);
          completed.add(text);
        }
      }
      simulation.pass(Duration.ofMillis(100L * Math.max(1, got.size())));
      upset(random.nextInt(200));
    }
    assertEquals(others.stream().sorted().toList(), completed.stream().sorted().toList());
    assertEquals(List.of(), returning.stream().filter(lacksTurns).toList());
  }

  private void upset(int draw) {
    switch (draw) {
      case 0 -> simulation.kill();
      case 1 -> simulation.unload(queue.tenant());
      case 2, 3, 4 -> simulation.evictSegments();
      default -> {}
    }
  }
}
