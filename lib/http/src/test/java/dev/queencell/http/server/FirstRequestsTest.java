package dev.queencell.http.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class FirstRequestsTest {
  private final Queue<Runnable> rounds = new ArrayDeque<>();
  private final FirstRequests requests = new FirstRequests(rounds::add, rounds::add);
  private final List<String> served = new ArrayList<>();

  private void add(String name, String authorization) {
    requests.add(authorization, InetAddress.getLoopbackAddress(), () -> served.add(name));
  }

  @Test
  void floodsFromTheSameAddressDelayAnotherKeyByOneRequestEach() {
    for (int i = 0; i < 1_000; i++) {
      add("native", "Bearer qk_flood");
      add("sqs", "AWS4-HMAC-SHA256 Credential=QKFLOOD/20260101/r/sqs, Signature=" + i);
      add("keyless", null);
    }
    add("quiet", "Bearer qk_quiet");

    rounds.remove().run();
    assertEquals(List.of("native", "sqs", "keyless", "quiet"), served.subList(0, 4));
    assertEquals(16, served.size(), "then the sockets have their turn");

    while (!rounds.isEmpty()) {
      rounds.remove().run();
    }
    assertEquals(3_001, served.size());
  }

  @Test
  void manyTenantsThatOpenOneConnectionEachAreServedInOneRound() {
    for (int i = 0; i < 200; i++) {
      add("tenant " + i, "Bearer qk_" + i);
    }

    rounds.remove().run();
    assertEquals(200, served.size());
  }

  @Test
  @Timeout(60)
  void virtualThreadsThatNeverYieldHoldUpNoBacklog() throws Exception {
    var selector = new LinkedBlockingQueue<Runnable>();
    var paused = new FirstRequests(selector::add);
    var isOver = new AtomicBoolean();
    for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
      Thread.startVirtualThread(() -> {
        while (!isOver.get()) {
          Thread.onSpinWait();
        }
      });
    }
    try {
      for (int i = 0; i < 9; i++) {
        paused.add("Bearer qk_flood", null, () -> served.add("flood"));
      }
      while (served.size() < 9) {
        selector.take().run();
      }
    } finally {
      isOver.set(true);
    }
    assertEquals(List.of(), List.copyOf(selector), "no round is left");
  }
}
