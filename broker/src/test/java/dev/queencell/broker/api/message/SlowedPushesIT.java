package dev.queencell.broker.api.message;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.share.PushHolds;
import dev.queencell.testsupport.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a flood of pushes to a throttled queue, each on a connection of its own. */
class SlowedPushesIT extends PopsOverHttp {
  private static final int PUSHES = 45;

  /** The 34th body of this size fills a tenant's capacity. */
  private static final int BODY_BYTES = 250_000;

  private static final int ADMITTED = 34;

  /** A push with a query takes a thread. */
  @ParameterizedTest
  @ValueSource(strings = {"", "?again=false"})
  void pushesBeyondTheTenantsCapacityWaitUnreadAndAreAllStoredInTheEnd(String query)
      throws Exception {
    var holds = engine.shares().pushHolds;
    var flooded = queue + query.length();
    // Slowed as of a far future, so that no time passes for the held pushes.
    long future = System.nanoTime() + Duration.ofDays(1_000).toNanos();
    holds.slow(client.tenant(), flooded, 1, Duration.ofSeconds(10).toNanos(), future);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var statuses =
          IntStream.range(0, PUSHES)
              .mapToObj(_ -> threads.submit(() -> push(flooded, query)))
              .toList();
      try {
        Await.until("all have arrived", () -> delayed(holds) == PUSHES);
        assertEquals(ADMITTED, holds.heldNow());
        neighbour.push(flooded, "p", "not delayed");
      } finally {
        holds.freeAll();
      }
      for (var status : statuses) {
        assertEquals("HTTP/1.1 201", status.get());
      }
    }
    int stored = 0;
    for (int popped = 1; popped > 0; stored += popped) {
      popped = client.pop(flooded, GROUP + "&batch=10&autoAck=true").size();
    }
    assertEquals(PUSHES, stored);
  }

  private static int delayed(PushHolds holds) {
    return holds.heldNow() + holds.unread.waiting();
  }

  private String push(String flooded, String query) throws IOException {
    var items = "{\"items\":[{\"queue\":\"%s\",\"payload\":1}]}".formatted(flooded);
    var head =
        "POST /api/v1/push%s HTTP/1.1\r\nHost: localhost\r\nx-queen-tenant: %s\r\nContent-Length: %d\r\n\r\n"
            .formatted(query, client.tenant(), BODY_BYTES);
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), api.port())) {
      var request = head + items + " ".repeat(BODY_BYTES - items.length());
      socket.getOutputStream().write(request.getBytes(US_ASCII));
      return new String(socket.getInputStream().readNBytes("HTTP/1.1 201".length()), US_ASCII);
    }
  }
}
