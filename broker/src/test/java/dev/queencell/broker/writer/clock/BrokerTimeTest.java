package dev.queencell.broker.writer.clock;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.storage.Rows.ClockRow;
import dev.queencell.broker.storage.journal.Snapshot.StoredTime;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Tests the first start on data of a release that stored no broker time, when the wall clock is
 * behind the data's timestamps.
 */
class BrokerTimeTest {
  private static final long DAY_MICROS = TimeUnit.DAYS.toMicros(1);

  private final SkippingHost clock = new SkippingHost();

  @Test
  void aClockThatIsDaysBehindIsFollowed() {
    assertEquals(0, daysShownAhead(start(ClockRow.NONE, 30)));
  }

  @Test
  void aClockThatIsYearsBehindIsIgnoredUntilItIsSet() {
    var time = start(ClockRow.NONE, 1_000);
    assertEquals(1_000, daysShownAhead(time));
    clock.stepWallClock(Duration.ofDays(1_003));
    assertEquals(0, daysShownAhead(time));
    clock.stepWallClock(Duration.ofDays(-1_003));
    assertEquals(0, daysShownAhead(time));
  }

  @Test
  void theNextStartFollowsAClockThatWasIgnored() {
    var stored = start(ClockRow.NONE, 1_000).stamp(clock.nanoTime()).clock();
    assertEquals(0, daysShownAhead(start(stored, 1_000)));
  }

  private BrokerTime start(ClockRow row, int dataAheadDays) {
    long wall = clock.wallMicros();
    return new BrokerTime(clock, new StoredTime(row, wall + dataAheadDays * DAY_MICROS, wall, 0));
  }

  private long daysShownAhead(BrokerTime time) {
    return Math.round(
        (time.timeline().wallMicros(time.now()) - clock.wallMicros()) / (double) DAY_MICROS);
  }
}
