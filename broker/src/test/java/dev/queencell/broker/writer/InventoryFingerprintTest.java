package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.calls.QueueCalls;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Tests that different inventories of a tenant's queues have different fingerprints, also during a
 * commit.
 */
class InventoryFingerprintTest {
  private static final UUID TENANT = new UUID(1, 1);

  private record Reading(int emptyPartitions, long fingerprint) {}

  @AutoClose
  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);

  private CompletableFuture<Reading> read() {
    var term = simulation.engine().calls().term();
    return term.ask(
        TENANT,
        writer -> {
          var inventory = writer.inventories.list(List.of(TENANT), 1).getFirst();
          return new Reading(
              inventory.queues().getFirst().emptyPartitions(), inventory.fingerprint());
        });
  }

  @Test
  void aPartitionWhoseMessageIsNotCommittedYetDiffersFromAnEmptyOne() {
    new SimulatedQueue(simulation, TENANT, "q").configure("");
    simulation.hold();
    var item = new PushItem("q", "p", null, null, Slice.utf8("first"));
    var _ = simulation.engine().startPush(TENANT, List.of(item), QueueCaps.NONE);
    var duringPush = read();
    simulation.release();
    var _ = new QueueCalls(simulation.engine().calls()).purge(TENANT, "q", null);
    var afterPurge = read().join();

    assertEquals(0, duringPush.join().emptyPartitions());
    assertEquals(1, afterPurge.emptyPartitions());
    assertNotEquals(duringPush.join().fingerprint(), afterPurge.fingerprint());
  }
}
