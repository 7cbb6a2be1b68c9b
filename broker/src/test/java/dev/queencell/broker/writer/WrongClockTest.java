package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.RedriveHistory;
import dev.queencell.broker.storage.Slice;
import dev.queencell.testsupport.TestSize;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests message timing while the wall clock is temporarily wrong, against the time that has really
 * passed.
 */
class WrongClockTest {
  private static final UUID TENANT = new UUID(5, 7);
  private static final Duration ERROR = Duration.ofHours(2);
  private static final Duration KEPT = Duration.ofHours(3);
  private static final String RETAINED = "'retentionEnabled':true,'retentionSeconds':10800";

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);

  @AfterEach
  void close() {
    simulation.close();
  }

  private SimulatedQueue queue(String name, String options) {
    return new SimulatedQueue(simulation, TENANT, name).configure(options);
  }

  private void passMinutes(long minutes) {
    simulation.pass(Duration.ofMinutes(minutes));
  }

  private long retained(SimulatedQueue queue) {
    // Loads the tenant, so that retention sees it.
    var _ = queue.view();
    passMinutes(0);
    return queue.view().retained();
  }

  private void rebootAheadAndCorrect() {
    simulation.reboot(Duration.ZERO, ERROR);
    queue("other", "").push("under the wrong clock");
    simulation.jumpWallClock(ERROR.negated(), true);
  }

  @ParameterizedTest
  @ValueSource(ints = {-48, 48})
  void aMessageAfterACorrectedStartShowsTheWallClockAndKeepsItsRetention(int hours) {
    simulation.reboot(Duration.ZERO, Duration.ofHours(hours));
    var orders = queue("orders", RETAINED);
    simulation.jumpWallClock(Duration.ofHours(-hours), true);
    orders.push("a");
    long pushedMs = simulation.clock().instant().toEpochMilli();
    simulation.restart();
    simulation.reboot(Duration.ofMinutes(179), Duration.ZERO);

    assertEquals(1, retained(orders));
    assertEquals(pushedMs, new RedriveHistory("orders", orders.pop(1).getFirst()).sentMs());
    passMinutes(2);
    assertEquals(0, retained(orders));
  }

  @ParameterizedTest
  @CsvSource({"span,48", "span,-48", "shared,48", "shared,-48"})
  void aStepNeitherEndsNorLengthensALeaseAlsoAcrossARestart(String delivery, int hours) {
    var jobs = queue("jobs", "'leaseTime':600,'delivery':'%s',".formatted(delivery) + RETAINED);
    jobs.push("a");
    jobs.pop(1);
    simulation.jumpWallClock(Duration.ofHours(hours), true);
    assertEquals(List.of(), jobs.pop(1));
    simulation.kill();
    passMinutes(9);
    assertEquals(List.of(), jobs.pop(1));
    passMinutes(2);
    assertEquals(1, jobs.pop(1).size());
  }

  @ParameterizedTest
  @ValueSource(ints = {-48, 48})
  void theDatabasesClockMeasuresAnOutageWhenTheBrokersIsWrong(int hours) {
    var orders = queue("orders", RETAINED);
    orders.push("a");
    simulation.jumpWallClock(Duration.ofHours(hours), false);
    simulation.reboot(Duration.ofMinutes(179), Duration.ZERO);
    simulation.jumpWallClock(Duration.ofHours(-hours), false);
    simulation.restart();
    assertEquals(1, retained(orders));
    passMinutes(2);
    assertEquals(0, retained(orders));
  }

  @Test
  void anOutageThatNeverWasShortensNoTtlAndNoDeduplicationWindow() {
    var orders =
        queue(
            "orders",
            "'retentionEnabled':true,'ttl':10800,'dedupWindowSeconds':10800,'leaseTime':30");
    var item = List.of(new PushItem("orders", "p", Slice.utf8("t"), null, Slice.utf8("a")));
    simulation.engine().push(TENANT, item);
    rebootAheadAndCorrect();
    passMinutes(179);
    assertEquals(1, orders.pop(1).size());
    assertEquals(
        PushOutcome.Status.DUPLICATE, simulation.engine().push(TENANT, item).getFirst().status());
    passMinutes(2);
    assertEquals(List.of(), orders.pop(1));
    assertEquals(
        PushOutcome.Status.QUEUED, simulation.engine().push(TENANT, item).getFirst().status());
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void anOutageThatNeverWasShortensNoDelay(String delivery) {
    var jobs =
        queue(
            "jobs",
            "'retentionEnabled':true,'retentionSeconds':11400,'delivery':'%s'".formatted(delivery));
    jobs.pushTo("p", 10_800, "later");
    assertEquals(List.of(), jobs.pop(1));
    passMinutes(1);
    rebootAheadAndCorrect();
    passMinutes(178);
    assertEquals(List.of(), jobs.pop(1));
    passMinutes(2);
    jobs.ack(jobs.pop(1).getFirst(), AckStatus.COMPLETED);
    assertEquals(0, jobs.view().pending());
  }

  static LongStream seeds() {
    return LongStream.range(0, TestSize.of(10, 40));
  }

  /**
   * A reboot with all clocks ahead looks like a long outage, so what expires while the clocks are
   * still wrong is not judged.
   */
  @ParameterizedTest
  @MethodSource("seeds")
  void aRightClockDeletesNothingEarlyThatWasStoredUnderARightClock(long seed) {
    record Stored(SimulatedQueue queue, long atNanos) {}
    var random = new Random(seed);
    var stored = new ArrayList<Stored>();
    var error = Duration.ZERO;
    for (int step = 0; step < 60; step++) {
      var next = Duration.ofMinutes(random.nextBoolean() ? 0 : random.nextInt(-150, 150));
      if (random.nextInt(3) == 0) {
        simulation.reboot(Duration.ofMinutes(random.nextInt(20)), next.minus(error));
      } else {
        simulation.jumpWallClock(next.minus(error), true);
        if (random.nextBoolean()) {
          simulation.kill();
        }
      }
      error = next;
      var queue = queue("q" + step, RETAINED);
      queue.push("a");
      if (error.isZero()) {
        stored.add(new Stored(queue, simulation.clock().nanoTime()));
      }
      passMinutes(random.nextInt(30));
      for (var one : List.copyOf(stored)) {
        if (one.queue.view().retained() == 0) {
          var age = Duration.ofNanos(simulation.clock().nanoTime() - one.atNanos);
          assertTrue(
              error.isPositive() || age.compareTo(KEPT.minusSeconds(1)) > 0,
              "deleted at the age of " + age);
          stored.remove(one);
        }
      }
    }
    simulation.pass(KEPT.multipliedBy(3));
    stored.forEach(one -> assertEquals(0, retained(one.queue)));
  }
}
