package dev.queencell.api.warmup;

import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Settings;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs a fixed number of rounds of synthetic requests after a service starts, so that the JIT
 * compiles the hot paths before real load arrives. The service serves tenants meanwhile, and their
 * traffic ends the warm-up for good: one that resumed later would take CPU from tenants and
 * measurements without showing in the health check.
 *
 * <p>During a <em>grace period</em> a few requests do not end it, since they may be only idle long
 * polls. After that it goes on only while it can slow nobody: until a tenant's first request, and
 * not on a standby, which shares the owner's database but sees none of its requests.
 *
 * <p>A failed warm-up costs only speed. Thread-safe.
 */
public final class WarmUp implements AutoCloseable {
  /** The usual grace period. */
  public static final int GRACE_MS = 30_000;

  private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);
  private static final int LIMIT_MS_MAX = 600_000;
  private static final long CLOSE_MS = 1_000;

  /** The number of tenants' requests that ends the warm-up within the grace period. */
  private static final int GRACE_REQUESTS_MAX = 100;

  /** Sends {@link SampleTraffic} through a copy of the service that holds no tenant's data. */
  public interface Workload {
    /** The number of rounds after which the service is warm. */
    int rounds();

    /** Asks {@code goesOn} once before each round, and returns the number of rounds made. */
    int run(BooleanSupplier goesOn) throws Exception;
  }

  private final int limitMs;
  private final int graceMs;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final AtomicInteger roundsBegun = new AtomicInteger();
  private volatile int roundsPlanned = 1;
  private volatile boolean over;
  private volatile Thread thread;

  /**
   * @param limitMs 0 for no warm-up
   */
  public WarmUp(int limitMs, int graceMs) {
    this.limitMs = limitMs;
    this.graceMs = graceMs;
    this.over = limitMs == 0;
  }

  public static int readLimitMs(Settings settings) {
    return settings.integer("QUEENCELL_WARM_UP_MS", 0, 0, LIMIT_MS_MAX);
  }

  /**
   * Starts the warm-up on a thread of its own.
   *
   * @param delayMs the delay before it starts. Its set-up can't be interrupted, and would delay
   *     clients that arrive meanwhile by seconds.
   * @param tenantRequests counts those that have begun since the service's start
   */
  public void start(
      long delayMs, LongSupplier tenantRequests, BooleanSupplier isStandby, Workload workload) {
    if (!over) {
      roundsPlanned = workload.rounds();
      thread =
          Thread.ofPlatform()
              .daemon()
              .name("warm-up")
              .start(() -> run(delayMs, tenantRequests, isStandby, workload));
    }
  }

  private void run(
      long delayMs, LongSupplier tenantRequests, BooleanSupplier isStandby, Workload workload) {
    try {
      if (closed.await(delayMs, TimeUnit.MILLISECONDS)) {
        return;
      }
      long startNanos = System.nanoTime();
      BooleanSupplier goesOn =
          () -> mayRun(msSince(startNanos), tenantRequests.getAsLong(), isStandby.getAsBoolean());
      int rounds = goesOn.getAsBoolean() ? workload.run(counting(goesOn)) : 0;
      LOG.info("warm-up: {} of {} rounds in {} ms", rounds, roundsPlanned, msSince(startNanos));
    } catch (Exception e) {
      LOG.warn(
          "no warm-up, so the first requests will be slow: {} {}",
          e.toString(),
          List.of(e.getSuppressed()));
    } finally {
      over = true;
    }
  }

  private boolean mayRun(long passedMs, long tenantRequests, boolean isStandby) {
    if (closed.getCount() == 0 || passedMs >= limitMs) {
      return false;
    }
    return passedMs < graceMs
        ? tenantRequests < GRACE_REQUESTS_MAX
        : tenantRequests == 0 && !isStandby;
  }

  private BooleanSupplier counting(BooleanSupplier goesOn) {
    return () -> {
      boolean begins = goesOn.getAsBoolean();
      if (begins) {
        roundsBegun.incrementAndGet();
      }
      return begins;
    };
  }

  private static long msSince(long startNanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
  }

  /** Adds {@code warming} and {@code warmUpPercent} to a health response until the end. */
  public ObjectNode addTo(ObjectNode health) {
    return over
        ? health
        : health.put("warming", true).put("warmUpPercent", 100 * roundsBegun.get() / roundsPlanned);
  }

  /** Ends the warm-up, and waits briefly for it to delete its files. */
  @Override
  public void close() {
    closed.countDown();
    over = true;
    if (thread != null) {
      Interrupts.await(() -> thread.join(Duration.ofMillis(CLOSE_MS)));
    }
  }
}
