package dev.queencell.api.warmup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import java.io.IOException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WarmUpTest {
  private final WarmUp warmUp = new WarmUp(Integer.MAX_VALUE);

  @AfterEach
  void close() {
    warmUp.close();
  }

  private boolean isWarming() {
    return warmUp.addTo(Json.object()).has("warming");
  }

  private void awaitEnd() throws InterruptedException {
    while (isWarming()) {
      Thread.sleep(1);
    }
  }

  @Test
  void theTrafficOfClientsEndsIt() throws InterruptedException {
    var requests = new AtomicLong();
    assertTrue(isWarming());

    warmUp.start(
        0,
        requests::get,
        goesOn -> {
          while (goesOn.getAsBoolean()) {
            requests.incrementAndGet();
          }
          return 0;
        });

    awaitEnd();
    assertEquals(100, requests.get());
  }

  @Test
  void anInterruptedOneEndsForGood() throws InterruptedException {
    var requests = new AtomicLong();
    var threads = new LinkedBlockingQueue<Thread>();
    warmUp.start(
        0,
        requests::get,
        _ -> {
          requests.addAndGet(100);
          threads.add(Thread.currentThread());
          return 0;
        });

    threads.take().join();

    assertTrue(threads.isEmpty(), "the workload ran again");
    assertFalse(isWarming());
  }

  @Test
  void itDoesNotBeginBeforeItsDelay() throws InterruptedException {
    var begun = new LinkedBlockingQueue<Long>();
    long startNanos = System.nanoTime();

    warmUp.start(50, () -> 0, _ -> begun.add(System.nanoTime()) ? 0 : 1);

    assertTrue(begun.take() - startNanos >= 50_000_000);
  }

  @Test
  void aFailureEndsIt() throws InterruptedException {
    warmUp.start(
        0,
        () -> 0,
        _ -> {
          throw new IOException("no room");
        });

    awaitEnd();
    assertFalse(isWarming());
  }
}
