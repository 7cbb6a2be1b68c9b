package dev.queencell.broker.spool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.KnownQueues;
import dev.queencell.broker.engine.QueueCaps;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests for how many queues and partitions the disk spool accepts pushes under a plan's limits. */
class SpooledDestinationsTest {
  private static final UUID TENANT = UUID.randomUUID();

  private final SpooledDestinations spooled = new SpooledDestinations(new AtomicLong());

  private long taken(int partitionsMax, KnownQueues existing, IntFunction<Destination> names) {
    var caps = QueueCaps.enforced(2, partitionsMax);
    return IntStream.range(0, 100)
        .filter(n -> spooled.add(TENANT, List.of(names.apply(n)), caps, () -> existing))
        .count();
  }

  @Test
  void existingPartitionsComeOnTopOfTheCap() {
    assertEquals(
        54, taken(1, new KnownQueues(Map.of("q", 50), 0, 0), n -> new Destination("q", "p" + n)));
  }

  @Test
  void anUnloadedTenantMayNameAsManyQueuesAsItHas() {
    assertEquals(6, taken(1, new KnownQueues(Map.of(), 6, 6), n -> new Destination("q" + n, "p")));
  }

  @Test
  void partitionsAreNotRememberedUnderACapThatTheyCannotReach() {
    assertEquals(100, taken(1_000_000, KnownQueues.NONE, n -> new Destination("q", "p" + n)));
    var next = new Destination("q", "next");
    assertEquals(List.of(next, new Destination("q", null)), spooled.with(TENANT, List.of(next)));
  }
}
