package dev.queencell.platform.share;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class ThrottleTest {
  private static final long MS = 1_000_000;
  private static final long SECOND = 1_000 * MS;

  /** The model is a bucket in whole numbers. The clock may start anywhere, and overflow. */
  @Property(tries = 200)
  void grantsExactlyWhatTheRateAndTheBurstAllow(
      @ForAll @IntRange(max = 5_000) int perSecond,
      @ForAll @IntRange(max = 100) int burst,
      @ForAll long startNanos,
      @ForAll List<@IntRange(max = 20_000_000) Integer> pausesNanos) {
    var pace = new Throttle(perSecond, burst, startNanos);
    long now = startNanos;
    long model = burst * SECOND;
    for (long pause : pausesNanos) {
      now += pause;
      model = Math.min(burst * SECOND, model + pause * perSecond);
      long units = pause % 40;
      boolean fits = model >= units * SECOND;
      assertEquals(fits, pace.tryTake(units, now));
      model -= fits ? units * SECOND : 0;
    }
  }

  @Property(tries = 200)
  void aDebtIsPaidAtTheEndOfItsWaitAndNoSooner(
      @ForAll @IntRange(min = 1, max = 1_000_000) int perSecond,
      @ForAll @IntRange(min = 11, max = 1_000_000) int units) {
    var pace = new Throttle(perSecond, 10, 0);
    pace.take(units, 0);
    long waitNanos = pace.waitNanos(0);

    assertTrue(pace.available(waitNanos - 1) < 0);
    assertEquals(0, pace.waitNanos(waitNanos));
  }

  @Test
  void debtBeyondTheLongestWaitIsForgiven() {
    var pace = new Throttle(100, 0, 0);
    pace.take(1_000, 0);

    pace.limitWait(20 * SECOND, 0);
    assertEquals(10 * SECOND, pace.waitNanos(0));
    pace.limitWait(SECOND, 0);
    assertEquals(SECOND, pace.waitNanos(0));
  }

  @Test
  void aChangeKeepsTheUnitsUpToTheNewBurst() {
    var pace = new Throttle(10, 10, 0);

    pace.change(1, 100, SECOND);
    assertEquals(11, pace.available(2 * SECOND));
    pace.change(0, 4, 2 * SECOND);
    assertEquals(4, pace.available(2 * SECOND));
    assertEquals(Long.MAX_VALUE, pace.waitNanos(5, 2 * SECOND));
  }

  @Test
  void aBucketThatIsEmptyAheadGivesNothingUntilThen() {
    var pace = new Throttle(10, 10, 0);
    pace.emptyAt(SECOND);

    assertFalse(pace.tryTake(1, SECOND + 99 * MS));
    assertTrue(pace.tryTake(1, SECOND + 100 * MS));
  }

  @Property(tries = 200)
  void aJobKeepsItsRateHoweverLongItsStepsTake(
      @ForAll @IntRange(min = 1, max = 10_000) int perSecond,
      @ForAll List<@IntRange(max = 1_000) Integer> stepsMs) {
    var pace = Throttle.ofSteps(perSecond, 0);
    long nowMs = 0;
    long units = 0;
    for (int stepMs : stepsMs) {
      nowMs += stepMs;
      units += pace.takeAvailable(Integer.MAX_VALUE, nowMs * MS);
      assertEquals(nowMs * perSecond / 1_000, units);
    }
  }

  @Test
  void aJobMakesUpForOneSecondOfALongPauseAndForNothingOfARest() {
    var pace = Throttle.ofSteps(500, 0);
    assertEquals(400, pace.takeAvailable(400, 60 * SECOND));
    assertEquals(100, pace.takeAvailable(400, 60 * SECOND));
    assertEquals(0, pace.takeAvailable(400, 60 * SECOND));

    pace.emptyAt(61 * SECOND);
    assertEquals(0, pace.takeAvailable(400, 60_900 * MS));
    assertEquals(50, pace.takeAvailable(400, 61_100 * MS));
  }
}
