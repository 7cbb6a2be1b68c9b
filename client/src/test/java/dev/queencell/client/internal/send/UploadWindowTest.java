package dev.queencell.client.internal.send;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.client.ProducerOptions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class UploadWindowTest {
  private static final long PUSH_BYTES = ProducerOptions.DEFAULTS.batchBytes();
  private static final Duration QUICK = Duration.ofMillis(50);
  private static final Duration SLOW = Duration.ofSeconds(4);

  private final UploadWindow window = new UploadWindow();

  /** Begins full pushes while the window allows, ends them, and returns their number. */
  private int round(Duration each) {
    int pushes = 0;
    for (; !window.isFull(); pushes++) {
      window.began(PUSH_BYTES);
    }
    for (int i = 0; i < pushes; i++) {
      window.ended(PUSH_BYTES, each.toNanos());
    }
    return pushes;
  }

  @Test
  void largePushesOverlapOnlyWhileTheyAreQuick() {
    var pushes = List.of(round(SLOW), round(QUICK), round(QUICK), round(SLOW), round(SLOW));
    assertEquals(List.of(1, 1, 2, 3, 1), pushes);
  }

  @Test
  void smallPushesDoNotShowThatTheLineIsFast() {
    for (int i = 0; i < 10_000; i++) {
      window.began(1_000);
      window.ended(1_000, QUICK.toNanos());
    }
    assertEquals(1, round(SLOW));
  }
}
