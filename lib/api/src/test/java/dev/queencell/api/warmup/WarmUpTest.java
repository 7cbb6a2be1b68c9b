package dev.queencell.api.warmup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WarmUpTest {
  private static final int FOR_EVER_MS = Integer.MAX_VALUE;
  private static final int ROUNDS = 1_000;

  private final AtomicLong tenantRequests = new AtomicLong();
  private final AtomicInteger roundsMade = new AtomicInteger();
  private WarmUp warmUp = new WarmUp(FOR_EVER_MS, FOR_EVER_MS);
  private boolean isStandby;

  private interface Round {
    void make() throws Exception;
  }

  @AfterEach
  void close() {
    warmUp.close();
  }

  private boolean isWarming() {
    return warmUp.addTo(Json.object()).has("warming");
  }

  /** Runs the warm-up to its end, and returns the number of rounds that it has made. */
  private int run(long delayMs, Round round) throws InterruptedException {
    assertTrue(isWarming());
    warmUp.start(
        delayMs,
        tenantRequests::get,
        () -> isStandby,
        new WarmUp.Workload() {
          @Override
          public int rounds() {
            return ROUNDS;
          }

          @Override
          public int run(BooleanSupplier goesOn) throws Exception {
            while (roundsMade.get() < ROUNDS && goesOn.getAsBoolean()) {
              roundsMade.incrementAndGet();
              round.make();
            }
            return roundsMade.get();
          }
        });
    while (isWarming()) {
      Thread.sleep(1);
    }
    return roundsMade.get();
  }

  @Test
  void anOwnerThatNoTenantAsksMakesAllRoundsAndShowsItsProgress() throws InterruptedException {
    warmUp = new WarmUp(FOR_EVER_MS, 0);
    var percents = new ArrayList<Integer>();

    int rounds =
        run(0, () -> percents.add(warmUp.addTo(Json.object()).get("warmUpPercent").asInt()));

    assertEquals(ROUNDS, rounds);
    assertEquals(
        List.of(0, 25, 100), List.of(percents.getFirst(), percents.get(249), percents.getLast()));
  }

  @Test
  void inTheGracePeriodAHundredRequestsEndIt() throws InterruptedException {
    assertEquals(100, run(0, tenantRequests::incrementAndGet));
  }

  @Test
  void afterTheGracePeriodTheFirstRequestEndsIt() throws InterruptedException {
    warmUp = new WarmUp(FOR_EVER_MS, 0);

    assertEquals(1, run(0, tenantRequests::incrementAndGet));
  }

  @Test
  void inTheGracePeriodAStandbyWarmsUp() throws InterruptedException {
    isStandby = true;

    assertEquals(ROUNDS, run(0, () -> {}));
  }

  @Test
  void afterTheGracePeriodAStandbyMakesNoRound() throws InterruptedException {
    warmUp = new WarmUp(FOR_EVER_MS, 0);
    isStandby = true;

    assertEquals(0, run(0, () -> {}));
  }

  @Test
  void itsLimitEndsIt() throws InterruptedException {
    warmUp = new WarmUp(5, FOR_EVER_MS);

    assertTrue(run(0, () -> Thread.sleep(10)) <= 1);
  }

  @Test
  void anInterruptedOneEndsForGood() throws InterruptedException {
    var threads = new LinkedBlockingQueue<Thread>();
    run(
        0,
        () -> {
          tenantRequests.addAndGet(100);
          threads.add(Thread.currentThread());
        });

    threads.take().join();

    assertTrue(threads.isEmpty(), "the workload ran again");
    assertFalse(isWarming());
  }

  @Test
  void itDoesNotBeginBeforeItsDelay() throws InterruptedException {
    var begun = new ArrayList<Long>();
    long startNanos = System.nanoTime();

    run(50, () -> begun.add(System.nanoTime()));

    assertTrue(begun.getFirst() - startNanos >= 50_000_000);
  }

  @Test
  void aFailureEndsIt() throws InterruptedException {
    Round failing =
        () -> {
          throw new IOException("no room");
        };

    assertEquals(1, run(0, failing));
  }
}
