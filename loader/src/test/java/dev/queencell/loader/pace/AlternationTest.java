package dev.queencell.loader.pace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AlternationTest {
  private static final int RUNS = 1_000;
  private static final int ROUNDS = 32;
  private static final double SLICE_SECONDS = 2;

  /** Student's t for 95% confidence and 31 degrees of freedom. */
  private static final double T_95 = 2.04;

  @Test
  void eachRoundHasBothSidesAlsoDuringTheRamp() {
    for (int round = -5; round < 100; round++) {
      assertEquals(1, Alternation.sideOf(7, 2L * round) + Alternation.sideOf(7, 2L * round + 1));
    }
  }

  @Test
  void besideAPeriodicTaskEqualSidesDifferInAboutOneRunOfTwenty() {
    for (double period : new double[] {3, 4, 5, 6, 8, 12}) {
      long found = IntStream.range(0, RUNS).filter(seed -> findsADifference(seed, period)).count();
      assertTrue(found < RUNS * 0.08, "%d runs, with a period of %s s".formatted(found, period));
    }
  }

  /** Simulates a comparison of equal sides. Each run of the task costs ten times the noise. */
  private static boolean findsADifference(int seed, double periodSeconds) {
    var random = new SplittableRandom(-1L - seed);
    double phase = random.nextDouble();
    var differences = new double[ROUNDS];
    for (int slice = 0; slice < 2 * ROUNDS; slice++) {
      double tasks =
          Math.floor(phase + (slice + 1) * SLICE_SECONDS / periodSeconds)
              - Math.floor(phase + slice * SLICE_SECONDS / periodSeconds);
      double cost = 10 * tasks + random.nextGaussian();
      differences[slice / 2] += Alternation.sideOf(seed, slice) == 0 ? cost : -cost;
    }
    double mean = Arrays.stream(differences).average().orElseThrow();
    double squares = Arrays.stream(differences).map(one -> Math.pow(one - mean, 2)).sum();
    return Math.abs(mean) > T_95 * Math.sqrt(squares / (ROUNDS - 1) / ROUNDS);
  }
}
