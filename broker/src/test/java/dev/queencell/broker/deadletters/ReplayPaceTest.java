package dev.queencell.broker.deadletters;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplayPaceTest {
  private static final long MS = 1_000_000;

  @ParameterizedTest
  @CsvSource({"1, 100", "1, 750", "8, 100", "500, 100", "500, 750", "10000, 100"})
  void theRateHoldsHoweverLongAStepTakes(int perSecond, int stepMs) {
    var pace = new ReplayPace(perSecond, 0);
    int letters = 0;
    for (long ms = 0; ms <= 30_000; ms += stepMs) {
      letters += pace.take(ms * MS);
    }
    assertEquals(30 * perSecond, letters);
  }

  @Test
  void aLongPauseIsFollowedByTheLettersOfOneSecond() {
    var pace = new ReplayPace(500, 0);
    assertEquals(500, pace.take(60_000 * MS));
    assertEquals(0, pace.take(60_000 * MS));
  }

  @Test
  void aRestIsNotMadeUpFor() {
    var pace = new ReplayPace(500, 0);
    pace.rest(0);
    assertEquals(0, pace.take(900 * MS));
    assertEquals(50, pace.take(1_100 * MS));
  }
}
