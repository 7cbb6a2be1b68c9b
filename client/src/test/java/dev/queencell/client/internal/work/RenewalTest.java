package dev.queencell.client.internal.work;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.client.internal.json.JsonBytes;
import dev.queencell.client.internal.json.PopResponse;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how long a worker treats a lease of 60 s as valid, on a clock that the test moves. */
class RenewalTest {
  private static final byte[] RESPONSE = JsonBytes.ascii("{\"messages\":[{\"leaseId\":\"L\"}]}");
  private static final List<Job> POPPED =
      Job.allOf(new PopResponse(RESPONSE, "q", ""), () -> false);

  private long nowNanos;
  private Runnable renew;

  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(0) {
        @Override
        public ScheduledFuture<?> scheduleWithFixedDelay(
            Runnable task, long first, long every, TimeUnit unit) {
          renew = task;
          return null;
        }
      };

  @AfterEach
  void close() {
    timer.close();
  }

  private void pass(int seconds) {
    nowNanos += TimeUnit.SECONDS.toNanos(seconds);
  }

  private Renewal respondedAfter(int seconds, IntSupplier extend) {
    long sentNanos = nowNanos;
    pass(seconds);
    return new Renewal(extend, POPPED, sentNanos, 60, timer, () -> nowNanos, _ -> {});
  }

  private void assertLostAfter(int seconds, Renewal lease) {
    pass(seconds - 1);
    assertFalse(lease.isLost());
    pass(1);
    assertTrue(lease.isLost());
  }

  @Test
  void aLeaseCountsFromTheRequestOfItsPop() {
    assertLostAfter(50, respondedAfter(10, null));
  }

  @Test
  void aLongPollTakesAtMostAThirdOfTheLease() {
    assertLostAfter(40, respondedAfter(300, null));
  }

  @Test
  void aRenewalCountsFromItsRequest() {
    var lease =
        respondedAfter(
            0,
            () -> {
              pass(5);
              return 1;
            });
    pass(20);
    renew.run();
    assertLostAfter(55, lease);
  }

  @Test
  void aRenewalThatFindsNothingEndsTheLeaseAtOnce() {
    var lease = respondedAfter(0, () -> 0);
    renew.run();
    assertTrue(lease.isLost());
  }
}
