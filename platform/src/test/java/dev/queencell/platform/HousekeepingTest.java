package dev.queencell.platform;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class HousekeepingTest {
  @Test
  void aRoundThatDiesOfAnErrorComesAgain() throws InterruptedException {
    var rounds = new CountDownLatch(2);
    Runnable work =
        () -> {
          rounds.countDown();
          if (rounds.getCount() == 1) {
            throw new StackOverflowError();
          }
        };
    try (var _ = new Housekeeping("test").every("count", 0, 1, work)) {
      assertTrue(rounds.await(60, TimeUnit.SECONDS));
    }
  }
}
