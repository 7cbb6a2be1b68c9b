package dev.queencell.platform;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class WaitsTest {
  @Test
  @Timeout(60)
  void aCheckThatThrowsIsDroppedAndTheOthersGoOn() throws InterruptedException {
    var failures = new AtomicInteger();
    var checks = new CountDownLatch(2);
    try (var waits = new Waits("waits")) {
      waits.add(_ -> {
        failures.incrementAndGet();
        throw new IllegalStateException("a planted failure");
      });
      waits.add(_ -> {
        checks.countDown();
        return false;
      });

      checks.await();
    }
    assertEquals(1, failures.get());
  }
}
