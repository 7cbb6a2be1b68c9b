package dev.queencell.loader.run;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.client.Caller;
import dev.queencell.client.PushBatch;
import dev.queencell.client.QueenException;
import dev.queencell.client.QueenTransport;
import dev.queencell.testsupport.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PushBodiesTest {
  private static final int BODIES = 512;
  private static final int PUSHES = 600;

  private final PushBodies bodies = new PushBodies(100, 300, false);
  private final AtomicInteger filled = new AtomicInteger();
  private final AtomicInteger failed = new AtomicInteger();

  /** Its kernel takes connections and small requests, and nothing responds. */
  private ServerSocket server;

  private QueenTransport transport;

  @BeforeEach
  void listen() throws IOException {
    server = new ServerSocket(0, PUSHES, InetAddress.getLoopbackAddress());
    transport =
        new QueenTransport(
            URI.create("http://127.0.0.1:" + server.getLocalPort()),
            new QueenTransport.Options(PUSHES, 60_000, 600_000));
  }

  @AfterEach
  void close() throws IOException {
    transport.close();
    server.close();
  }

  @Test
  void onlySoManyPushesAreUnwrittenAtOnceAndAFailedOneFreesItsBody() throws IOException {
    server.close();
    var mayLeave = new Semaphore(0);
    var threads = pushAll(_ -> mayLeave.acquireUninterruptibly());

    Await.until("all bodies are taken", () -> filled.get() >= BODIES);
    Await.until(
        "all pushes wait",
        () -> threads.stream().allMatch(thread -> thread.getState() == Thread.State.WAITING));
    assertEquals(BODIES, filled.get());

    mayLeave.release(PUSHES);
    Await.until("all pushes have failed", () -> failed.get() == PUSHES);
  }

  @Test
  void aPushThatAwaitsItsResponseHoldsNoBody() {
    pushAll(_ -> {});

    Await.until("all pushes have had a body", () -> filled.get() == PUSHES);
    assertEquals(0, failed.get());
  }

  private List<Thread> pushAll(Consumer<PushBatch> whileFilling) {
    return Stream.generate(() -> Thread.startVirtualThread(() -> push(whileFilling)))
        .limit(PUSHES)
        .toList();
  }

  private void push(Consumer<PushBatch> whileFilling) {
    try {
      bodies.push(
          transport.client(Caller.ANONYMOUS),
          body -> {
            filled.incrementAndGet();
            whileFilling.accept(body.add("orders", "p", null, new byte[] {'1'}, 0, 1));
          });
    } catch (QueenException e) {
      failed.incrementAndGet();
    }
  }
}
