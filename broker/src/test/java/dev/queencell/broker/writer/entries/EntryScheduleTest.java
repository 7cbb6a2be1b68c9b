package dev.queencell.broker.writer.entries;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.VirtualClock;
import dev.queencell.broker.storage.journal.Snapshot.StoredTime;
import dev.queencell.broker.writer.clock.WriterClock;
import java.util.HashSet;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EntryScheduleTest {
  private static final int PLACES = 32;
  private static final List<UUID> CROWD =
      IntStream.range(0, 400).mapToObj(n -> new UUID(1, n)).toList();

  private final VirtualClock time = new VirtualClock(0, 1_000_000_000);
  private final WriterClock clock = new WriterClock(time, StoredTime.NONE);
  private final EntrySchedule schedule = new EntrySchedule(clock);

  /** A step of 10 ms, after which the crowd's tenants have due entries left. */
  private List<UUID> step() throws InterruptedException {
    var taken = schedule.take(PLACES, 0, 0);
    time.advance(10_000_000);
    taken.stream().filter(CROWD::contains).forEach(tenant -> schedule.again(tenant, clock.now()));
    return taken;
  }

  @Test
  void aSingleTimerFiresInTheNextStepOfACrowdsMidnight() throws InterruptedException {
    CROWD.forEach(tenant -> schedule.notAfter(tenant, clock.now()));
    var quiet = new UUID(2, 0);
    step();
    for (int step = 0; step < 40; step++) {
      // The timer fell due during the last step.
      schedule.notAfter(quiet, clock.now() - 5_000);
      assertTrue(step().contains(quiet), "step " + step);
    }
  }

  @Test
  void endlessNewcomersLeaveHalfOfThePlacesToTheEarliest() throws InterruptedException {
    CROWD.forEach(tenant -> schedule.notAfter(tenant, clock.now()));
    var served = new HashSet<UUID>();
    for (int step = 0; step < CROWD.size() / (PLACES / 2); step++) {
      time.advance(1_000);
      for (int n = 0; n < PLACES; n++) {
        schedule.notAfter(new UUID(3 + step, n), clock.now());
      }
      served.addAll(step());
    }
    assertTrue(served.containsAll(CROWD));
  }

  @Test
  void aTenantIsTakenOnceAndNotBeforeItsInstant() throws InterruptedException {
    schedule.notAfter(CROWD.get(0), clock.now());
    schedule.notAfter(CROWD.get(1), clock.now() + 1);
    assertEquals(List.of(CROWD.get(0)), schedule.take(PLACES, 0, 0));
    assertEquals(List.of(), schedule.take(PLACES, 0, 0));
  }
}
