package dev.queencell.broker.features.ephemeral;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.HttpProblem;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests the memory limits and timing of ephemeral (in-memory) queues, on a clock that the test
 * moves.
 */
class EphemeralQueuesTest {
  private final UUID tenant = UUID.randomUUID();
  private final AtomicLong clock = new AtomicLong();
  private final EphemeralQueues queues = new EphemeralQueues(() -> 150_000, 100_000, clock::get);

  private void push(UUID who, int bytes) {
    queues.use(
        who,
        "q",
        (queue, now, capacity) -> {
          queue.push("p", List.of(new byte[bytes]), now, capacity);
          return null;
        });
  }

  private int drain(String group) {
    try (var pop =
        new EphemeralPop(
            queues, tenant, Query.parse("queue=q&batch=10000&autoAck=true&group=" + group), 0)) {
      assertTrue(pop.start());
      return pop.taken().size();
    }
  }

  private int depth() {
    return queues.find(tenant, "q", (queue, now, capacity) -> queue.messages.size()).orElse(-1);
  }

  private void idle() {
    clock.addAndGet(EphemeralQueue.IDLE_NANOS);
    queues.sweep();
  }

  @Test
  void tenantAndCellAreBoundedAndAFullTenantCanDrain() {
    var full =
        assertThrows(
            HttpProblem.class, () -> IntStream.range(0, 1_000).forEach(i -> push(tenant, 1)));
    assertEquals("ephemeral_quota_exceeded", full.code());
    var neighbour = UUID.randomUUID();
    assertEquals(
        "ephemeral_unavailable",
        assertThrows(HttpProblem.class, () -> push(neighbour, 60_000)).code());
    assertEquals(depth(), drain("g"));
    push(neighbour, 60_000);
    queues.delete(neighbour, "q");
    idle();
    assertEquals(0, queues.count());
    assertEquals(0, queues.cellBytes());
  }

  @Test
  void aPushLargerThanItsQueueLeavesOnlyItsOwnEnd() {
    queues.declare(
        tenant,
        "q",
        Options.read(Fields.of("maxBytes", Slice.utf8("5")).with("policy", "dropOldest")));
    drain("g");
    push(tenant, 1);
    long skipped =
        queues.use(
            tenant,
            "q",
            (queue, now, capacity) -> {
              queue.push("p", Collections.nCopies(100, new byte[2]), now, capacity);
              return queue.groups.get("g").skipped;
            });
    assertEquals(99, skipped);
    assertEquals(99, queues.dropped(EphemeralQueue.Drop.BOUNDS));
    assertEquals(2, drain("g"));
  }

  @Test
  void aGroupThatStaysAwayStopsHoldingMessages() {
    drain("gone");
    push(tenant, 1);
    clock.addAndGet(EphemeralQueue.IDLE_NANOS);
    assertEquals(1, drain("here"));
    assertEquals(1, depth());
    queues.sweep();
    assertEquals(0, depth());
  }

  @Test
  void messagesThatNobodyCompletedOutliveTheLastGroup() {
    drain("g");
    push(tenant, 1);
    idle();
    assertEquals(1, drain("g"));
    assertEquals(0, depth());
  }

  @Test
  void unreadMessagesExpireAndTheirDeclaredQueueStays() {
    queues.declare(tenant, "q", Options.read(Fields.of("ttlSeconds", Slice.utf8("2"))));
    long empty = queues.cellBytes();
    push(tenant, 1);
    clock.addAndGet(1_999_999_999);
    push(tenant, 1);
    assertEquals(2, depth());
    clock.incrementAndGet();
    assertEquals(1, depth());
    idle();
    assertEquals(2, queues.dropped(EphemeralQueue.Drop.TTL));
    assertEquals(empty, queues.cellBytes());
  }
}
