package dev.queencell.http.selector;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class TurnPaceTest {
  private static final long MS = 1_000_000;
  private static final int CROWD = 5_000;

  private final TurnPace pace = new TurnPace(0.2, 0);
  private long now;

  /** Makes turns until the credit is used up, and returns the wait after the last one. */
  private long waitNanos(int connections, long turnNanos, long idleNanos) {
    long waitNanos = 0;
    for (int turn = 0; turn < 100; turn++) {
      now += Math.max(waitNanos, idleNanos);
      pace.beginTurn(now);
      now += turnNanos;
      waitNanos = pace.endTurn(connections, now);
    }
    return waitNanos;
  }

  @Test
  void aSelectorWithinItsShareNeverWaits() {
    assertEquals(0, waitNanos(CROWD, MS, 5 * MS));
  }

  @Test
  void aBusySelectorWaitsUntilItIsWithinItsShare() {
    assertEquals(2 * MS, waitNanos(CROWD, MS / 2, 0));
  }

  @Test
  void turnsBeginAtMost4MsApart() {
    assertEquals(2 * MS, waitNanos(CROWD, 2 * MS, 0));
    assertEquals(0, waitNanos(CROWD, 5 * MS, 0));
  }

  @Test
  void fewerConnectionsWaitLess() {
    assertEquals(2 * MS, waitNanos(750, MS, 0));
    assertEquals(0, waitNanos(500, MS, 0));
  }

  @Test
  void aQuietMomentEndsTheWaits() {
    var _ = waitNanos(CROWD, 5 * MS, 0);
    pace.beginTurn(now + 30 * MS);

    assertEquals(0, pace.endTurn(CROWD, now + 31 * MS));
  }
}
