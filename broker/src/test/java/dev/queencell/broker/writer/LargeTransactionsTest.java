package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Transactions.Outcome;
import dev.queencell.broker.engine.Transactions.Push;
import dev.queencell.broker.engine.Transactions.Request;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.transaction.TransactionCommand;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that a transaction's messages count towards its tenant's fair share of the writer, like
 * those of a push.
 */
class LargeTransactionsTest {
  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);

  @AfterEach
  void close() {
    simulation.close();
  }

  private CompletableFuture<Outcome> start(UUID tenant, int bytes) {
    var item = new PushItem("q", "p", null, null, Slice.utf8("1".repeat(bytes)), null, 0, null);
    var request =
        new Request(tenant, List.of(new Push(item, null, false, false)), List.of(), QueueCaps.NONE);
    var term = simulation.engine().calls().termNow();
    return term.start(new TransactionCommand(request, List.of(), null));
  }

  @Test
  void aNeighbourWaitsForOneLargeTransactionOfMany() {
    var heavy = UUID.randomUUID();
    simulation.hold();
    var large = Stream.generate(() -> start(heavy, 1 << 20)).limit(5).toList();
    var small = start(UUID.randomUUID(), 1);

    simulation.step();

    assertTrue(small.isDone());
    assertEquals(1, large.stream().filter(CompletableFuture::isDone).count());
    simulation.release();
    assertTrue(large.stream().allMatch(one -> one.join().reason() == null));
  }
}
