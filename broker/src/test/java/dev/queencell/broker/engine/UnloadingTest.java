package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.store.Option;
import dev.queencell.broker.store.QueueOptions;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No client can tell that its tenant was unloaded, or that the broker was restarted in order. */
class UnloadingTest {
  private static final int HISTORIES = 20;

  @ParameterizedTest
  @EnumSource
  void aHistoryGetsTheSameResponsesListsAndGaugesWithAnInterruptionAfterEveryStep(
      ComparedHistory.Interruption interruption) {
    Seeds.run(
        interruption.name(),
        HISTORIES,
        seed -> {
          var expected = ComparedHistory.run(seed, interruption, false);
          var actual = ComparedHistory.run(seed, interruption, true);
          return requireSame(expected, actual);
        });
  }

  @Test
  void aHistoryGetsTheSameResponsesAndListsWhenItsPartitionsArePagedOut() {
    Seeds.run(
        "PAGING",
        HISTORIES,
        seed ->
            requireSame(
                ComparedHistory.runPaging(seed, false), ComparedHistory.runPaging(seed, true)));
  }

  /**
   * In this history a pop drops an expired message, and then waits for another partition's read.
   */
  @Test
  void memoryAccountingIsExactWhileAPopWaitsForARead() {
    assertDoesNotThrow(
        () ->
            ComparedHistory.run(
                122, ComparedHistory.Interruption.UNLOADING_FROM_A_WARM_CACHE, false));
  }

  private static List<String> requireSame(List<String> expected, List<String> actual) {
    int line = Arrays.mismatch(expected.toArray(), actual.toArray());
    if (line >= 0) {
      expected.subList(0, line + 1).forEach(System.out::println);
      throw new AssertionError(difference(expected.get(line), actual.get(line)));
    }
    return expected;
  }

  private static String difference(String expected, String actual) {
    int from = Math.max(0, Arrays.mismatch(expected.toCharArray(), actual.toCharArray()) - 100);
    return "%.30s%nuninterrupted: %.200s%n  interrupted: %.200s"
        .formatted(expected, expected.substring(from), actual.substring(from));
  }

  @Test
  void theHistoriesDrawEveryQueueOption() {
    var options =
        Stream.of(QueueOptions.class.getRecordComponents())
            .filter(component -> component.isAnnotationPresent(Option.class))
            .map(component -> component.getName());
    assertEquals(options.collect(Collectors.toSet()), DrawnOptions.VALUES.keySet());
  }
}
