package dev.queencell.broker.writer;

import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/**
 * Base class that gives each test a simulated queue with shared delivery. After the test, it checks
 * that another tenant's queue of the same name still delivers all of its messages.
 */
abstract class SharedQueueCase {
  final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  final SimulatedQueue queue =
      new SimulatedQueue(simulation, UUID.randomUUID(), "q").configure("'delivery':'shared'");
  final SimulatedQueue neighbour =
      new SimulatedQueue(simulation, UUID.randomUUID(), "q").configure("'delivery':'shared'");

  @BeforeEach
  void fillTheNeighboursQueue() {
    neighbour.push("a", "b");
  }

  @AfterEach
  void theNeighbourGetsAll() {
    assertEquals(List.of("a", "b"), texts(neighbour.pop(10)));
    simulation.close();
  }
}
