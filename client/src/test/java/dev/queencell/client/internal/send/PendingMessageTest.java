package dev.queencell.client.internal.send;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PendingMessageTest {
  @Test
  void progressRestartsADefaultTimeoutUntilTheMessagesQueueHoldsItBack() {
    var message = new PendingMessage("q", null, "id", new byte[1], new byte[0], 5_000, null);
    long second = 1_000_000_000;
    long now = message.sentNanos + 60 * second;
    assertEquals(-55_000, message.leftMs(now));
    var stored = new AtomicLong(now - second);
    message.progressNanos = stored::get;
    assertEquals(4_000, message.leftMs(now));
    message.ignoreProgress();
    stored.set(now);
    assertEquals(4_000, message.leftMs(now));
  }
}
