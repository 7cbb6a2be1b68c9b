package dev.queencell.api.warmup;

import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Settings;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs synthetic requests after a service starts, so that the JIT compiles the hot paths before
 * real load arrives. The service serves clients meanwhile, and their traffic ends the warm-up for
 * good: one that resumed later would take CPU from clients and measurements without showing in the
 * health check. A failed warm-up costs only speed. Thread-safe.
 */
public final class WarmUp implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);
  private static final int LIMIT_MS_MAX = 120_000;
  private static final long CLOSE_MS = 1_000;

  /** The number of client requests that ends the warm-up. Fewer may be only idle long polls. */
  private static final int CLIENT_REQUESTS_MAX = 100;

  /** Sends {@link SampleTraffic} through a copy of the service that holds no tenant's data. */
  @FunctionalInterface
  public interface Workload {
    /** Returns the number of rounds that it made. */
    int run(BooleanSupplier goesOn) throws Exception;
  }

  private final int limitMs;
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile boolean over;
  private volatile Thread thread;

  /**
   * @param limitMs 0 for no warm-up
   */
  public WarmUp(int limitMs) {
    this.limitMs = limitMs;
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
   */
  public void start(long delayMs, LongSupplier clientRequests, Workload workload) {
    if (!over) {
      thread =
          Thread.ofPlatform()
              .daemon()
              .name("warm-up")
              .start(() -> run(delayMs, clientRequests, workload));
    }
  }

  private void run(long delayMs, LongSupplier clientRequests, Workload workload) {
    try {
      if (closed.await(delayMs, TimeUnit.MILLISECONDS)) {
        return;
      }
      runWorkload(workload, clientRequests);
    } catch (Exception e) {
      LOG.warn(
          "no warm-up, so the first requests will be slow: {} {}",
          e.toString(),
          List.of(e.getSuppressed()));
    } finally {
      over = true;
    }
  }

  private void runWorkload(Workload workload, LongSupplier clientRequests) throws Exception {
    long startNanos = System.nanoTime();
    LongSupplier passedMs = () -> (System.nanoTime() - startNanos) / 1_000_000;
    BooleanSupplier goesOn =
        () ->
            closed.getCount() > 0
                && passedMs.getAsLong() < limitMs
                && clientRequests.getAsLong() < CLIENT_REQUESTS_MAX;
    int rounds = goesOn.getAsBoolean() ? workload.run(goesOn) : 0;
    LOG.info("warm-up: {} rounds in {} ms", rounds, passedMs.getAsLong());
  }

  /** Adds {@code "warming": true} to a health response until the warm-up has ended. */
  public ObjectNode addTo(ObjectNode health) {
    return over ? health : health.put("warming", true);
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
