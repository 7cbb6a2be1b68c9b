package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.storage.OptionTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that clients see no difference after their tenant is unloaded from memory, or after a
 * graceful broker restart.
 */
class UnloadingTest {
  private static final int HISTORIES = 20;
  private static final Path PINNED = Path.of("src/test/histories");
  private static final Path FAILED = Path.of("target/histories");

  @ParameterizedTest
  @EnumSource
  void aHistoryGetsTheSameResponsesListsAndGaugesWithAnInterruptionAfterEveryStep(
      ComparedHistory.Interruption interruption) {
    Seeds.run(
        interruption.name(),
        HISTORIES,
        seed -> drawn(seed, choices -> compare(seed, choices, interruption)));
  }

  @ParameterizedTest(name = "{1}")
  @CsvSource({
    "20, a lease expires during a load that fills in the backlog chart",
    "25, a pop and the look-ahead read the same head",
    "51, the first delayed message is in another partition",
    "64, a message that comes alone is not cached",
    "70, jobs of two partitions fall due together",
    "83, retention corrects the time of the oldest message",
    "93, leases of two partitions expire together",
    "109, autopilot meets a partition without due messages",
    "121, a discovery pop reads while its group is seeded on another queue",
    "139, windows of two partitions end together",
    "143, a conflating group has expired messages",
    "212, a pop at the limit of open messages meets a delayed message",
    "224, a long poll reads and finds nothing due",
    "228, expired messages lie behind a leased message",
    "289, an expired lease needs a read for its dead letter",
    "421, conflated partitions have only delayed messages",
    "444, retention empties two partitions together",
    "559, a message that comes alone is paged out",
    "2083, a scheduled job is made a dead letter by hand",
    "4173, new messages follow paged-out ones",
    "4214, the reads of a pop reserve all room for open messages",
    "6034, a pop on one partition places a cursor before a delayed message",
    "9022, a pop reads while a long poll waits for a fuller batch",
    "9202, one commit appends a message and leases the one before it",
    "10327, a queue becomes strict while it has a relaxed lease",
    "13541, a discovery pop frees open messages of one queue while another queue waits for that"
  })
  void rareHistoriesGetTheSameResponsesListsAndGaugesWithUnloading(long seed, String occasion) {
    var unloading = ComparedHistory.Interruption.UNLOADING;
    assertDoesNotThrow(() -> compare(seed, pinned(seed), unloading), occasion);
  }

  @Test
  void aHistoryGetsTheSameResponsesListsAndGaugesWhenItsPartitionsArePagedOut() {
    var pagedOut = new LongAdder();
    Seeds.run(
        "PAGING",
        HISTORIES,
        seed -> drawn(seed, choices -> comparePaging(seed, choices, pagedOut::add)));
    assertTrue(pagedOut.sum() > 0, "partitions were paged out");
  }

  @ParameterizedTest(name = "{1}")
  @CsvSource({
    "7135, a seek rewinds a partition that has used up its rate",
    "7137, a purge empties partitions that have long been unused",
    "11056, retention deletes a message that has failed",
    "13263, a seek back brings back a delayed job that all groups have skipped"
  })
  void rareHistoriesGetTheSameResponsesListsAndGaugesWithPaging(long seed, String occasion) {
    assertDoesNotThrow(() -> comparePaging(seed, pinned(seed), _ -> {}), occasion);
  }

  /**
   * In this history a pop drops an expired message, and then waits for another partition's read.
   */
  @Test
  void memoryAccountingIsExactWhileAPopWaitsForARead() {
    assertDoesNotThrow(() ->
        ComparedHistory.run(122, pinned(122).get(), ComparedHistory.Interruption.UNLOADING, false));
  }

  @Test
  void aScriptRepeatsItsHistory() {
    var drawn = new Choices.Drawn(1);
    assertEquals(
        ComparedHistory.runPaging(1, drawn, false, _ -> {}),
        ComparedHistory.runPaging(1, new Choices.Replayed(drawn.script()), false, _ -> {}));
  }

  @Test
  void aScriptOutlastsNewValuesAndChoicesAndFailsWithoutItsOwn() {
    var choices = new Choices.Replayed(List.of("option=ttl,gone ttl=15"));
    assertEquals(0, choices.below("new", 5));
    assertEquals("ttl", choices.pick("option", List.of("new", "ttl")));
    assertThrows(AssertionError.class, () -> choices.pick("option", List.of("new", "ttl")));
    assertThrows(AssertionError.class, choices::nextStep);
  }

  private static Supplier<Choices> pinned(long seed) throws IOException {
    var script = Files.readAllLines(PINNED.resolve(seed + ".txt"));
    return () -> new Choices.Replayed(script);
  }

  /** A comparison that fails leaves the script of its first run, ready to be pinned. */
  private static List<String> drawn(long seed, Function<Supplier<Choices>, List<String>> comparison)
      throws IOException {
    var first = new Choices.Drawn(seed);
    var runs = List.of(first, new Choices.Drawn(seed)).iterator();
    try {
      return comparison.apply(runs::next);
    } catch (AssertionError | RuntimeException e) {
      Files.write(Files.createDirectories(FAILED).resolve(seed + ".txt"), first.script());
      throw e;
    }
  }

  private static List<String> compare(
      long seed, Supplier<Choices> choices, ComparedHistory.Interruption interruption) {
    return requireSame(
        ComparedHistory.run(seed, choices.get(), interruption, false),
        ComparedHistory.run(seed, choices.get(), interruption, true));
  }

  private static List<String> comparePaging(
      long seed, Supplier<Choices> choices, LongConsumer pagedOut) {
    return requireSame(
        ComparedHistory.runPaging(seed, choices.get(), false, count -> assertEquals(0, count)),
        ComparedHistory.runPaging(seed, choices.get(), true, pagedOut));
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
    var options = OptionTable.ROWS.stream().map(OptionTable.Row::name);
    assertEquals(options.collect(Collectors.toSet()), DrawnOptions.VALUES.keySet());
  }
}
