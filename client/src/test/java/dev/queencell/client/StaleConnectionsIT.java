package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.RunsAlone;
import dev.queencell.testsupport.SharedService;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests connections that have been idle for so long that a gateway may have dropped them. */
@Timeout(180)
class StaleConnectionsIT {
  @RegisterExtension static final SharedService<JavaProcess> BROKER = SharedBroker.OF_JVM;

  private static final int CONNECTIONS = 4;
  private static final long STALE_MS = 5_100;

  /** A tenant's client, with idle connections through a gateway of its own. */
  private static final class Remote implements AutoCloseable {
    final CountingRelay gateway = new CountingRelay(BROKER.get().awaitReady());
    final QueenTransport transport = new QueenTransport(gateway.url());
    final QueenClient queen = transport.client(Caller.withTenant(UUID.randomUUID().toString()));

    Remote() {
      queen.sendAll(List.of(NewMessage.of("q", 0)));
      while (gateway.connections() < CONNECTIONS) {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
          for (int i = 0; i < CONNECTIONS; i++) {
            threads.execute(() -> queen.pop(PopRequest.fromQueue("empty").waitUpTo(100)));
          }
        }
      }
    }

    @Override
    public void close() {
      transport.close();
      gateway.close();
    }
  }

  @Test
  @RunsAlone
  void aSendUsesOneAndRepeatsEarlyWhereasAnAckUsesNone() throws InterruptedException {
    var failures = new CopyOnWriteArrayList<RuntimeException>();
    var settings = Consumption.Settings.of("q", "g").withOnFailure(failures::add);
    var began = new CountDownLatch(1);
    var mayEnd = new CountDownLatch(1);
    Message.Handler<Integer> handler =
        _ -> {
          began.countDown();
          mayEnd.await();
        };
    try (var healthy = new Remote();
        var sending = new Remote();
        var working = new Remote();
        var _ = working.queen.work(settings, Integer.class, handler)) {
      began.await();
      Thread.sleep(STALE_MS);
      sending.gateway.forget();
      working.gateway.forget();
      mayEnd.countDown();

      healthy.queen.send(NewMessage.of("q", 1));
      assertEquals(CONNECTIONS, healthy.gateway.connections());

      sending.queen.send(NewMessage.of("q", 1), Duration.ofSeconds(2));
      assertEquals(2, sending.queen.depth("q", "g").pending());

      Await.until(
          "the ack has a new connection", () -> working.gateway.connections() > CONNECTIONS);
      Await.until("the job is acked", () -> working.queen.depth("q", "g").pending() == 0);
      assertEquals(List.of(), failures);
    }
  }
}
