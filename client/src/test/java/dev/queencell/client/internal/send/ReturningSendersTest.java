package dev.queencell.client.internal.send;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.client.ProducerOptions;
import dev.queencell.client.PushStatus;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ReturningSendersTest {
  private static final long MS = 1_000_000;

  private final ReturningSenders returning = new ReturningSenders();

  @Test
  void aPushWaitsUntilAsManyHaveSentAsTheLastOneReleased() {
    returning.released(2, 4 * MS, 0);
    assertFalse(returning.arrived());
    assertEquals(MS, returning.waitNanos(0));
    assertTrue(returning.arrived());
    assertEquals(0, returning.waitNanos(0));
    assertFalse(returning.arrived());
    assertEquals(0, returning.waitNanos(0));
  }

  @Test
  void aSlowPushDoesNotProlongTheWait() {
    returning.released(2, 10_000 * MS, 7 * MS);
    assertEquals(2 * MS, returning.waitNanos(7 * MS));
  }

  @Test
  void aWaitingSendLeavesWhenTheReleasedSenderStaysAwayButNotBefore() throws Exception {
    var outbox = new Outbox(ProducerOptions.DEFAULTS.withLingerMs(0), () -> {});
    outbox.add(awaited());
    var first = outbox.take();
    var waiting = awaited();
    outbox.add(waiting);
    first.getFirst().succeed(PushStatus.QUEUED);
    long endedNanos = System.nanoTime();
    outbox.pushEnded(first, 1_000 * MS);
    outbox.giveBack(first);
    assertEquals(List.of(waiting), outbox.take());
    assertTrue(System.nanoTime() - endedNanos >= 2 * MS);
  }

  private static PendingMessage awaited() {
    var message = new PendingMessage("q", null, "id", new byte[1], new byte[0], 60_000, null);
    message.isAwaited = true;
    return message;
  }
}
