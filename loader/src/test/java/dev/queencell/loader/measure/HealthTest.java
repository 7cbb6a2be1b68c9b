package dev.queencell.loader.measure;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class HealthTest {
  private static Health health(long latenessMs, long latencyMs) {
    return new Health(
        0.25, 2, 0, 0, latenessMs * 1000, latenessMs * 1000, 0, 0, 1000, latencyMs * 1000);
  }

  @Test
  void aLatencyThatIsMostlyTheCellsIsNotBlamedOnTheLoader() {
    assertFalse(health(30, 4900).saturated());
  }

  @Test
  void aLoaderThatCausesMuchOfTheLatencyIsSaturated() {
    assertTrue(health(30, 60).saturated());
    assertFalse(health(4, 5).saturated());
  }
}
