package dev.queencell.proxy.egress;

import static org.junit.jupiter.api.Assertions.assertThrows;

import java.net.SocketTimeoutException;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

class HandshakeTurnsTest {
  @Test
  void handshakesThatHaveUsedUpTheShareHoldBackTheNext() throws SocketTimeoutException {
    var turns = new HandshakeTurns();
    try (var timer = Executors.newSingleThreadScheduledExecutor();
        var deadline = new CallDeadline(timer, 50, 50)) {
      turns.await("a", deadline);
      for (int i = 0; i < 100_000; i++) {
        turns.ended(Long.MAX_VALUE);
      }
      assertThrows(SocketTimeoutException.class, () -> turns.await("b", deadline));
    }
  }
}
