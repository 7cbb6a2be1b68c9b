package dev.queencell.broker.engine.rule;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class DeliveryLogTest {
  private static final long WINDOW = 1_600;

  @Property(tries = 200)
  void noWindowHoldsMoreThanTheLimitAndNoDeliveryCountsMuchLonger(
      @ForAll @IntRange(min = 1, max = 40) int limit,
      @ForAll List<@IntRange(max = 300) Integer> gaps) {
    var log = DeliveryLog.EMPTY;
    var times = new ArrayList<Long>();
    long now = 0;
    for (int gap : gaps) {
      now += gap;
      log = DeliveryLog.of(log.toBytes(), now);
      int available = log.available(now, limit, WINDOW);
      assertTrue(available <= limit - after(times, now - WINDOW));
      assertTrue(available >= limit - after(times, now - WINDOW - WINDOW / 16));
      if (available == 0) {
        long free = log.nextCapacityMicros(limit, WINDOW);
        assertEquals(0, log.available(free - 1, limit, WINDOW));
        assertTrue(log.available(free, limit, WINDOW) > 0);
      } else {
        int taken = 1 + gap % Math.min(available, 4);
        log = log.plus(now, taken, WINDOW);
        times.addAll(Collections.nCopies(taken, now));
      }
      assertTrue(log.toBytes().length <= 17 * 16);
    }
  }

  private static long after(List<Long> times, long instant) {
    return times.stream().filter(time -> time > instant).count();
  }

  @Example
  void aClockThatWentBackBlocksForOneWindowAtMost() {
    var stored = DeliveryLog.EMPTY.plus(1_000_000, 1, WINDOW).toBytes();

    assertEquals(100 + WINDOW, DeliveryLog.of(stored, 100).nextCapacityMicros(1, WINDOW));
  }
}
