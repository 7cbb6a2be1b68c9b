package dev.queencell.platform;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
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

  @Test
  void theLastTaskFollowsTheRunningRoundWithoutInterruptingIt() throws InterruptedException {
    var events = new LinkedBlockingQueue<String>();
    var mayEnd = new CountDownLatch(1);
    Runnable work =
        () -> {
          events.add("begun");
          events.add("ended " + Interrupts.await(() -> mayEnd.await(60, TimeUnit.SECONDS)));
        };
    try (var thread = Housekeeping.onPlatformThread("test").every("wait", 0, 1, work)) {
      assertEquals("begun", events.poll(60, TimeUnit.SECONDS));
      thread.closeAfter(() -> events.add("last"));
      mayEnd.countDown();
      assertEquals("ended true", events.poll(60, TimeUnit.SECONDS));
      assertEquals("last", events.poll(60, TimeUnit.SECONDS));
    }
  }

  @Test
  void aDeadlineWhoseCheckDiesLeavesTheOthersChecked() throws InterruptedException {
    var checks = new CountDownLatch(2);
    try (var waits = new Waits("test")) {
      waits.add(_ -> {
        throw new StackOverflowError();
      });
      waits.add(_ -> {
        checks.countDown();
        return false;
      });
      assertTrue(checks.await(60, TimeUnit.SECONDS));
    }
  }

  @Test
  void busyRoundsFollowEachOtherAndACallEndsTheIdlePause() throws InterruptedException {
    var rounds = new LinkedBlockingQueue<Integer>();
    var count = new AtomicInteger();
    try (var thread = new Housekeeping("test")) {
      var wake =
          thread.whileBusy(
              "count", 1, 3_600_000, () -> rounds.add(count.incrementAndGet()) && count.get() < 3);
      for (int round = 1; round <= 4; round++) {
        if (round == 4) {
          wake.run();
        }
        assertEquals(round, rounds.poll(30, TimeUnit.SECONDS));
      }
    }
  }
}
