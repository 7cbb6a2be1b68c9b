package dev.queencell.http.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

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
}
