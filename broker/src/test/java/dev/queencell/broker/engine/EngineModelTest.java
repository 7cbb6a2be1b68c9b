package dev.queencell.broker.engine;

import dev.queencell.broker.writer.Simulation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares the simulated engine with a reference model over many random histories; see {@link
 * ModelHistory}.
 */
class EngineModelTest {
  @Test
  void theEngineDoesWhatTheModelSaysThroughFailingCommitsRestartsAndJumpsOfTime() {
    Seeds.run(
        "model",
        200,
        seed -> {
          long dedupBytes = seed % 2 == 0 ? 1 << 20 : 500;
          var simulation =
              new Simulation(seed, ModelHistory.CACHE_BYTES, dedupBytes, config -> config);
          if (seed % 3 == 0) {
            simulation.restartWithOverlappingCommits();
          }
          try (var cell = EngineFixture.on(simulation)) {
            return new ModelHistory(cell, seed).run(100);
          }
        });
  }

  @ParameterizedTest
  @CsvSource({"shared, 200", "ordered, 200", "jobs, 60", "mixed, 30"})
  void aQueueWithALeaseForEachMessageDoesWhatItsModelSays(String delivery, int histories) {
    Seeds.run(
        "model of " + delivery,
        histories,
        seed -> {
          long cacheBytes = seed % 2 == 0 ? 1 << 20 : 100;
          try (var cell =
              EngineFixture.on(new Simulation(seed, cacheBytes, 1 << 20, config -> config))) {
            return new MessageModelHistory(cell, seed, delivery).run();
          }
        });
  }
}
