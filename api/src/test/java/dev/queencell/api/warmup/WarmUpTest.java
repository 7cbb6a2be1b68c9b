package dev.queencell.api.warmup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WarmUpTest {
  private final WarmUp warmUp = new WarmUp(Integer.MAX_VALUE);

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
  void aFailureEndsIt() throws InterruptedException {
    warmUp.start(
        () -> 0,
        _ -> {
          throw new IOException("no room");
        });

    awaitEnd();
    assertFalse(isWarming());
  }
}
