package dev.queencell.proxy.egress;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class HandshakeTurnsTest {
  private static final long MS = 1_000_000;

  private long nowNs;
  private Runnable endOfPause;
  private long pauseNs;
  private final List<String> granted = new ArrayList<>();
  private final HandshakeTurns turns =
      new HandshakeTurns(
          1,
          () -> nowNs,
          (task, ns) -> {
            endOfPause = task;
            pauseNs = ns;
          });

  private void connect(String tenant, int calls) {
    for (int i = 0; i < calls; i++) {
      turns.add(new HandshakeTurns.Waiter(tenant, () -> calls, () -> granted.add(tenant)));
    }
  }

  private String nextTurn() {
    nowNs += pauseNs;
    endOfPause.run();
    return granted.getLast();
  }

  private void handshake(long computingNs, long waitingNs) {
    try (var computing = turns.compute()) {
      nowNs += computingNs;
      computing.waitBegins();
      nowNs += waitingNs;
      computing.waitEnded();
    }
  }

  @Test
  void handshakesThatHaveUsedUpTheShareHoldBackTheNext() {
    connect("a", 100);
    assertThrows(HandshakeTurns.NoTurnException.class, () -> turns.await("b", () -> 1, MS));
    int before = granted.size();
    nextTurn();
    nextTurn();
    assertEquals(before + 2, granted.size(), "the call that gave up takes no turn");
  }

  @Test
  void aLightTenantWaitsForOneOtherTurnAtMostBehindTwentyBusyOnes() {
    for (int tenant = 0; tenant < 20; tenant++) {
      connect("busy" + tenant, 10);
    }
    connect("light", 2);
    assertTrue(List.of(nextTurn(), nextTurn()).contains("light"));
    assertTrue(List.of(nextTurn(), nextTurn()).contains("light"));
  }

  @Test
  void lightTenantsDoNotStarveABusyOne() {
    connect("busy", 100);
    connect("light", 10);
    assertTrue(List.of(nextTurn(), nextTurn()).contains("busy"));
  }

  @Test
  void theLastingPaceIsFiveTimesWhatHandshakesComputeHoweverLongTheyWait() {
    for (int i = 0; i < 200; i++) {
      handshake(4 * MS, 500 * MS);
    }
    connect("a", 3_000);
    while (granted.size() < 2_000) {
      nextTurn();
    }
    assertEquals(21, pauseNs / MS, "with the overhead of a connection");
  }

  @Test
  void aHandshakeComputesOnlyWhileTheOthersWait() {
    var done = new CompletableFuture<Void>();
    try (var first = turns.compute()) {
      var second =
          Thread.ofVirtual()
              .start(() -> {
                turns.compute().close();
                done.complete(null);
              });
      Await.until("the second is held", () -> second.getState() == Thread.State.WAITING);
      assertFalse(done.isDone());
      first.waitBegins();
      done.join();
      first.waitEnded();
    }
  }
}
