package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that a request for many large uncached values reads them in steps, and blocks no other
 * request.
 */
class LargeValuesTest {
  private static final int VALUE_BYTES = 64 * 1024;

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final List<EntryKey> large = keys(new UUID(7, 1), 100);
  private final List<EntryKey> small = keys(new UUID(7, 2), 3);
  private final List<Integer> seenBytes = new ArrayList<>();

  private static List<EntryKey> keys(UUID tenant, int count) {
    return IntStream.range(0, count)
        .mapToObj(n -> new EntryKey(tenant, EntryKey.Kind.KV, "space", "k" + n))
        .toList();
  }

  @BeforeEach
  void store() {
    assertTrue(put(large, VALUE_BYTES).join());
    assertTrue(put(small, 10).join());
    simulation.restart();
    simulation.hold();
  }

  @AfterEach
  void close() {
    simulation.close();
  }

  private CompletableFuture<Boolean> put(List<EntryKey> keys, int bytes) {
    return start(keys, (context, key) -> context.put(key, Entry.NEVER, "", new byte[bytes]));
  }

  private CompletableFuture<Boolean> getLarge() {
    return start(large, (context, key) -> seenBytes.add(context.entry(key).value().length));
  }

  private CompletableFuture<Boolean> start(
      List<EntryKey> keys, BiConsumer<ParticipantContext, EntryKey> each) {
    var participant =
        new TransactionParticipant() {
          @Override
          public List<EntryKey> keys() {
            return keys;
          }

          @Override
          public void apply(ParticipantContext context) {
            keys.forEach(key -> each.accept(context, key));
          }
        };
    var term = simulation.engine().calls().termNow();
    return TransactionCalls.start(term, keys.getFirst().tenant(), participant);
  }

  private void stepUntil(CompletableFuture<?> response) {
    while (!response.isDone()) {
      assertTrue(simulation.step());
    }
  }

  @Test
  void aNeighboursSmallValuesComeFirst() {
    var heavy = getLarge();

    stepUntil(put(small, 11));

    assertFalse(heavy.isDone());
    stepUntil(heavy);
    assertEquals(large.stream().map(_ -> VALUE_BYTES).toList(), seenBytes);
  }

  @Test
  void aNeighbourWhoseValueASharedReadLeavesOutDoesNotWaitForTheWholeCall() {
    var largest = List.of(small.getFirst());
    stepUntil(put(largest, VALUE_BYTES + 1));
    simulation.release();
    simulation.restart();
    simulation.hold();
    var heavy = getLarge();

    stepUntil(put(largest, 1));

    assertFalse(heavy.isDone());
  }

  @Test
  void aKeyThatChangesBetweenTwoStepsKeepsItsNewValue() {
    var heavy = getLarge();
    for (int step = 0; step < 4; step++) {
      assertTrue(simulation.step());
    }

    stepUntil(put(List.of(large.getLast()), 1));

    assertFalse(heavy.isDone());
    stepUntil(heavy);
    assertEquals(1, seenBytes.getLast());
  }
}
