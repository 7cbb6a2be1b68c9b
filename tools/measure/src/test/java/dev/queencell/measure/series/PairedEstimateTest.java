package dev.queencell.measure.series;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.TestSeed;
import java.util.Random;
import java.util.function.DoubleSupplier;
import org.junit.jupiter.api.Test;

class PairedEstimateTest {
  private static final int EXPERIMENTS = 4_000;

  /** Differences 1, 2, 3, 6: mean 3, variance 14/3, and t = 3.1824 for 3 degrees of freedom. */
  @Test
  void fewRoundsGiveThePairedTInterval() {
    var estimate = PairedEstimate.of(new double[] {11, 22, 33, 46}, new double[] {10, 20, 30, 40});
    assertEquals(3, estimate.difference(), 1e-9);
    assertEquals(3.1824 * Math.sqrt(14.0 / 3 / 4), estimate.margin(), 1e-3);
    assertFalse(estimate.isSignificant());
  }

  /** Winsorized to 3 3 3 4 5 6 7 8 8 8: sum of squares 42.5, and t = 2.5706 for 5 degrees. */
  @Test
  void outliersMoveNeitherTheEstimateNorItsInterval() {
    var estimate =
        PairedEstimate.of(new double[] {900, 3, 8, -70, 5, 6, 2, 4, 9, 7}, new double[10]);
    assertEquals(5.5, estimate.difference(), 1e-9);
    assertEquals(2.5706 * Math.sqrt(42.5 / 6 / 5), estimate.margin(), 1e-3);
    assertTrue(estimate.isSignificant());
  }

  @Test
  void theIntervalCoversTheTrueDifferenceIn95PercentOfTheExperiments() {
    var random = new Random(TestSeed.get());
    DoubleSupplier withStalls = () -> random.nextGaussian() + (random.nextInt(10) == 0 ? 50 : 0);
    assertEquals(0.95, coverage(3, random::nextGaussian), 0.02);
    assertEquals(0.95, coverage(20, random::nextGaussian), 0.02);
    assertEquals(0.95, coverage(20, () -> Math.exp(random.nextGaussian())), 0.025);
    assertTrue(coverage(20, withStalls) > 0.93);
  }

  /** Both sides drift by much more than their true difference, which is 7. */
  private static double coverage(int rounds, DoubleSupplier noise) {
    int covered = 0;
    for (int experiment = 0; experiment < EXPERIMENTS; experiment++) {
      var a = new double[rounds];
      var b = new double[rounds];
      for (int i = 0; i < rounds; i++) {
        a[i] = 100 * i + noise.getAsDouble() + 7;
        b[i] = 100 * i + noise.getAsDouble();
      }
      var estimate = PairedEstimate.of(a, b);
      covered += Math.abs(estimate.difference() - 7) <= estimate.margin() ? 1 : 0;
    }
    return covered / (double) EXPERIMENTS;
  }

  @Test
  void aRoundWithAnUnknownSideIsSkippedAndOneRoundHasNoInterval() {
    var estimate = PairedEstimate.of(new double[] {5, 9}, new double[] {2, Double.NaN});
    assertEquals(new PairedEstimate(5, 2, Double.NaN, 1), estimate);
    assertEquals("too few rounds", estimate.remark());
    assertEquals("–", PairedEstimate.of(new double[0], new double[0]).differenceText(" ms"));
  }

  @Test
  void thePrintedNumbersSubtractExactly() {
    var estimate = new PairedEstimate(3_182.4, 1_883.6, 31.2, 20);
    assertEquals("3,182 µs", estimate.text(estimate.a(), " µs"));
    assertEquals("1,884 µs", estimate.text(estimate.b(), " µs"));
    assertEquals("+1,298 ± 31 µs", estimate.differenceText(" µs"));
    assertEquals("−0.25 ± 0.12", new PairedEstimate(4, 4.25, 0.123, 20).differenceText(""));
  }
}
