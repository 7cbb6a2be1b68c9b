package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;

import dev.queencell.broker.writer.Simulation;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares the state of each job with the reference models, after every step of random histories. A
 * step costs a lookup for each job, so there are fewer histories than in {@link EngineModelTest}.
 */
class JobStateModelTest {
  /** What happens to the broker besides the history's own restarts and failing commits. */
  enum Trouble {
    NONE,
    UNLOADING,
    PAGING,
    CRASHES,
    MOVES
  }

  @ParameterizedTest
  @CsvSource({
    "shared,NONE",
    "shared,UNLOADING",
    "shared,PAGING",
    "shared,CRASHES",
    "shared,MOVES",
    "ordered,NONE",
    "ordered,UNLOADING",
    "ordered,PAGING",
    "ordered,CRASHES",
    "ordered,MOVES",
    "jobs,UNLOADING",
    "jobs,PAGING",
    "jobs,CRASHES",
    "mixed,UNLOADING",
    "mixed,PAGING",
    "mixed,CRASHES",
    "mixed,MOVES"
  })
  void eachJobOfAWorkQueueHasTheStateOfItsModel(String delivery, Trouble trouble) {
    Seeds.run(
        "job states of " + delivery + " with " + trouble,
        5,
        seed -> {
          var simulation = new Simulation(seed, 1 << 20, 1 << 20, config -> config);
          simulation.restartUnloadingAtOnce(trouble == Trouble.UNLOADING);
          simulation.restartPagingOutAtOnce(trouble == Trouble.PAGING);
          var random = new SplittableRandom(seed).split();
          try (var cell = EngineFixture.on(simulation)) {
            return new MessageModelHistory(cell, seed, delivery)
                .runWithJobStates(
                    () -> disturb(cell, random.nextInt(8) == 0 ? trouble : Trouble.NONE));
          }
        });
  }

  private static void disturb(EngineFixture cell, Trouble trouble) {
    if (trouble == Trouble.CRASHES) {
      cell.simulation.kill();
      cell.engine = cell.simulation.engine();
    } else if (trouble == Trouble.MOVES) {
      cell.simulation.reload(TENANT);
    }
  }

  @Test
  void eachJobOfASpanQueueHasTheStateOfItsModel() {
    Seeds.run(
        "job states of span",
        15,
        seed -> {
          var simulation =
              new Simulation(seed, ModelHistory.CACHE_BYTES, 1 << 20, config -> config);
          try (var cell = EngineFixture.on(simulation)) {
            return new ModelHistory(cell, seed).runWithJobStates(100);
          }
        });
  }
}
