package dev.queencell.measure.sample;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

class CountersTest {
  private final Counters counter = new Counters();

  @Test
  void theFirstReadingIsOnlyABaseline() {
    assertEquals(Sample.UNKNOWN, next(counter, "a", 1_000));
    assertEquals(25, next(counter, "a", 1_025));
  }

  @Test
  void aCounterThatWentDownHasCountedWhatItShowsNow() {
    next(counter, "a", 1_000);
    assertEquals(40, next(counter, "a", 40));
    assertEquals(2, next(counter, "a", 42));
  }

  @Test
  void aNewGenerationBeginsAtZeroEvenWhenItsNumberIsHigher() {
    next(counter, "a", 1_000);
    assertEquals(1_200, next(counter, "b", 1_200));
  }

  @Test
  void anIncreaseAfterMissingReadingsCoversThemAll() {
    next(counter, "a", 100);
    counter.increase("another", "b", 7);
    assertEquals(30, next(counter, "a", 130));
  }

  @Property
  void withoutResetsTheIncreasesAddUpToTheWholeDistance(
      @ForAll @Size(min = 2, max = 50) List<@IntRange(max = 1_000_000) Integer> steps) {
    var fresh = new Counters();
    var increases = new ArrayList<Long>();
    long reading = 0;
    for (var step : steps) {
      reading += step;
      increases.add(next(fresh, "a", reading));
    }
    long sum = increases.stream().skip(1).mapToLong(Long::longValue).sum();
    assertEquals(reading - steps.getFirst(), sum);
  }

  @Property
  void anIncreaseIsNeverNegative(
      @ForAll @Size(min = 1, max = 50) List<@IntRange(max = 1_000) Integer> readings) {
    var fresh = new Counters();
    next(fresh, "a", readings.getFirst());
    for (var reading : readings) {
      assertTrue(next(fresh, "a", reading) >= 0);
    }
  }

  private static long next(Counters counters, String generation, long total) {
    return counters.increase("commits", generation, total).orElse(Sample.UNKNOWN);
  }
}
