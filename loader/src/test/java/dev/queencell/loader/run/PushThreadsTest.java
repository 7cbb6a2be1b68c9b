package dev.queencell.loader.run;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.testsupport.Await;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PushThreadsTest {
  private static final int PUSHES = 5_000;

  @ParameterizedTest
  @ValueSource(ints = {1, 100, 10_000})
  void everyPushOfAFloodBeginsOnceThoughNoneGetsAResponseAndTheLoadHasStopped(int batch) {
    var threads = new PushThreads(batch);
    var responses = new Semaphore(0);
    var begun = new AtomicInteger();
    var ended = new AtomicInteger();
    for (int i = 0; i < PUSHES; i++) {
      threads.execute(() -> {
        begun.incrementAndGet();
        responses.acquireUninterruptibly();
        ended.incrementAndGet();
      });
    }
    threads.shutdown();

    Await.until("all pushes are under way", () -> begun.get() >= PUSHES);
    responses.release(PUSHES);
    Await.until("all pushes have ended", () -> ended.get() == PUSHES);
    assertEquals(PUSHES, begun.get());
  }
}
