package dev.queencell.client.internal.work;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PrefetchTest {
  private static final long MS = 1_000_000;

  private final Prefetch prefetch = new Prefetch(1, Integer.MAX_VALUE);

  private static void popFully(Prefetch prefetch, int times, long jobBytes) {
    for (int i = 0; i < times; i++) {
      prefetch.popped(10, 10, 10 * jobBytes, true);
    }
  }

  private void run(int jobs, long nanos) {
    for (int i = 0; i < jobs; i++) {
      prefetch.jobEnded(nanos);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "1, 1000, 100, 1000, 20",
    "8, 1000, 100, 1000, 160",
    "1, 21000, 100, 1000, 0",
    "64, 1, 100, 1000, 500",
    "1, 1, 1048576, 1000, 4",
    "1, 1, 100, 5, 4",
    "64, 1, 100, 1, 0"
  })
  void theLimitIsTwentyMillisecondsOfWorkWithinItsBounds(
      int handlers, long jobMicros, long jobBytes, int batch, int expected) {
    var sized = new Prefetch(handlers, batch);
    sized.jobEnded(jobMicros * 1_000);
    popFully(sized, 20, jobBytes);
    assertEquals(expected, sized.limit());
  }

  @Test
  void nothingIsPrefetchedBeforeAJobHasEnded() {
    popFully(prefetch, 20, 100);
    assertEquals(0, prefetch.limit());
  }

  @Test
  void theWindowGrowsOnlyWithFullPopsAndRestartsFromNone() {
    run(1, 1);
    var limits = new ArrayList<Integer>();
    for (int got : new int[] {10, 10, 10, 10, 9, 3, 10}) {
      prefetch.popped(10, got, 100, true);
      limits.add(prefetch.limit());
    }
    assertEquals(List.of(1, 2, 4, 8, 8, 3, 6), limits);
    prefetch.reset();
    popFully(prefetch, 1, 100);
    assertEquals(1, prefetch.limit());
    prefetch.popped(10, 10, 100, false);
    assertEquals(0, prefetch.limit());
  }

  @Test
  void theLimitFollowsJobsThatBecomeLongOrShort() {
    popFully(prefetch, 20, 100);
    run(1_000_000, 1_000);
    run(200, 50 * MS);
    assertEquals(0, prefetch.limit());
    run(1, 3_600_000 * MS);
    run(10_000, 1_000);
    assertEquals(500, prefetch.limit());
  }
}
