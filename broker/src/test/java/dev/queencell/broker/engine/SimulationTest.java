package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.writer.PlantedFault;
import java.util.concurrent.ConcurrentSkipListSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the simulated broker through random histories of overlapping requests and faults; see {@link
 * RandomHistory}.
 */
class SimulationTest {
  private static final int HISTORIES = 200;

  /** A planted fault must show in so many histories. */
  private static final int SEARCHED_SEEDS = 200;

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void everyPromiseHoldsThroughFaultsRestartsAndJumpsOfTime(String delivery) {
    Seeds.run(delivery, HISTORIES, seed -> RandomHistory.run(seed, delivery, PlantedFault.NONE));
  }

  @ParameterizedTest
  @ValueSource(strings = {"jobs", RandomClients.MIXED})
  void everyPromiseHoldsInEachPartitionOfAJobsGroupAlsoBesideSpans(String delivery) {
    Seeds.run(
        delivery, HISTORIES / 4, seed -> RandomHistory.run(seed, delivery, PlantedFault.NONE));
  }

  @Test
  void everyPromiseHoldsWhileEachGroupChoosesItsModeAndDeclarationsChangeIt() {
    var changes = new ConcurrentSkipListSet<String>();
    Seeds.run(
        RandomClients.CHANGING,
        HISTORIES / 2,
        seed -> {
          var responses = RandomHistory.run(seed, RandomClients.CHANGING, PlantedFault.NONE);
          responses.stream()
              .filter(response -> response.contains("changed from"))
              .forEach(response -> changes.add(response.split(": ", 2)[1]));
          return responses;
        });
    assertEquals(4 * 4, changes.size(), "each mode has followed each: " + changes);
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void aSeedRepeatsEveryResponseWithItsIdsAndItsTime(String delivery) {
    Seeds.run(
        delivery + " twice",
        5,
        seed -> {
          var responses = RandomHistory.run(seed, delivery, PlantedFault.NONE);
          assertIterableEquals(responses, RandomHistory.run(seed, delivery, PlantedFault.NONE));
          assertNotEquals(responses, RandomHistory.run(~seed, delivery, PlantedFault.NONE));
          return responses;
        });
  }

  @ParameterizedTest
  @CsvSource({
    "CURSOR_SKIPS, span, skipped",
    "LEASE_GIVEN_TWICE, span, held by two consumers",
    "RESPONSE_BEFORE_COMMIT, span, delivered after its acknowledgement",
    "CURSOR_SKIPS, shared, lost",
    "LEASE_GIVEN_TWICE, shared, held by two consumers",
    "RESPONSE_BEFORE_COMMIT, ordered, delivered after its acknowledgement",
    "RESPONSE_WITHOUT_ROWS_LEAVES_EARLY, span, lost",
    "RATE_FORGOTTEN, shared, above the rate"
  })
  void aPlantedFaultIsFoundWithASeedThatRepeatsIt(
      PlantedFault fault, String delivery, String finding) {
    long seed = 0;
    while (!failure(seed, delivery, fault).startsWith(finding)) {
      seed++;
      assertTrue(seed < SEARCHED_SEEDS, "no history has found " + fault);
    }
    System.out.printf("%s on %s: found by seed %d%n", fault, delivery, seed);
    assertEquals(failure(seed, delivery, fault), failure(seed, delivery, fault));
    assertEquals("", failure(seed, delivery, PlantedFault.NONE));
  }

  /** The violations in a history; empty if there are none. */
  private static String failure(long seed, String delivery, PlantedFault fault) {
    try {
      RandomHistory.run(seed, delivery, fault);
      return "";
    } catch (AssertionError e) {
      return e.getMessage();
    }
  }
}
