package dev.queencell.broker.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.storage.Timeline.Period;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Tests the mapping between broker time and the wall clock, through more clock steps and outages
 * than the mapping has periods.
 */
class TimelineTest {
  private static final long START = 1_000_000;

  @Test
  void orderAndBoundHoldWhateverTheWallClockDoes() {
    var random = new Random(1);
    var timeline = Timeline.STEADY;
    long now = START;
    for (int step = 0; step < 200; step++) {
      long told = timeline.ascendingMicros(now);
      long outage = random.nextInt(3) == 0 ? random.nextInt(500) : 0;
      now += 1 + outage;
      timeline = timeline.with(new Period(now, random.nextInt(-2_000, 2_000), outage));
      assertTrue(timeline.ascendingMicros(now) >= told, "step " + step);
      now += random.nextInt(300);
      for (long past = START; past < now; past += 97) {

        assertTrue(timeline.firstAt(timeline.wallMicros(past)) <= past);
        assertTrue(timeline.storedSince(timeline.ageFrom(past)) <= past);
      }
    }
    assertEquals(Timeline.PERIODS_MAX, timeline.periods().size());
    assertEquals(timeline.wallMicros(now + 5_000), timeline.ascendingMicros(now + 5_000));
    assertEquals(timeline, Timeline.of(timeline.toArray()));
  }
}
