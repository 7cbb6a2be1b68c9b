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
 * Runs a service's rehearsal beside the service. Clients are served meanwhile, and their traffic
 * interrupts the rehearsal; it gets the rest of its time when they have been quiet for a while. A
 * rehearsal that fails costs only speed. Thread-safe.
 */
public final class WarmUp implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);
  private static final int LIMIT_MS_MAX = 120_000;
  private static final long CLOSE_MS = 1_000;

  /** So many requests are traffic, and not only consumers that have come back to wait. */
  private static final int CLIENT_REQUESTS_MAX = 100;

  /** A service is idle when it has had no traffic in so long a time. */
  private static final Duration QUIET = Duration.ofSeconds(10);

  /** Sends {@link SampleTraffic} through a copy of the service that holds no tenant's data. */
  @FunctionalInterface
  public interface Workload {
    /** Returns the number of rounds that it made. */
    int run(BooleanSupplier goesOn) throws Exception;
  }

  private final int limitMs;
  private final Duration quiet;
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile boolean over;
  private volatile Thread thread;

  /**
   * @param limitMs 0 for no warm-up
   */
  public WarmUp(int limitMs) {
    this(limitMs, QUIET);
  }

  WarmUp(int limitMs, Duration quiet) {
    this.quiet = quiet;
    this.limitMs = limitMs;
    this.over = limitMs == 0;
  }

  public static int readLimitMs(Settings settings) {
    return settings.integer("QUEENCELL_WARM_UP_MS", 0, 0, LIMIT_MS_MAX);
  }

  /**
   * Starts the rehearsal on a thread of its own.
   *
   * @param delayMs before it. The rehearsal's set-up can't be interrupted, and would take seconds
   *     from clients that come meanwhile.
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
      long leftMs = runWorkload(workload, clientRequests, 0, limitMs);
      over = true;
      while (leftMs > 0) {
        long before = clientRequests.getAsLong();
        if (closed.await(quiet.toMillis(), TimeUnit.MILLISECONDS)) {
          return;
        }
        long after = clientRequests.getAsLong();
        if (after - before < CLIENT_REQUESTS_MAX) {
          leftMs = runWorkload(workload, clientRequests, after, leftMs);
        }
      }
    } catch (Exception e) {
      LOG.warn(
          "no warm-up, so the first requests will be slow: {} {}",
          e.toString(),
          List.of(e.getSuppressed()));
    } finally {
      over = true;
    }
  }

  /** Returns the time that is left if clients have interrupted the rehearsal, and else 0. */
  private long runWorkload(
      Workload workload, LongSupplier clientRequests, long requestsBefore, long leftMs)
      throws Exception {
    long startNanos = System.nanoTime();
    LongSupplier passedMs = () -> (System.nanoTime() - startNanos) / 1_000_000;
    BooleanSupplier hasTraffic =
        () -> clientRequests.getAsLong() - requestsBefore >= CLIENT_REQUESTS_MAX;
    BooleanSupplier goesOn =
        () -> closed.getCount() > 0 && passedMs.getAsLong() < leftMs && !hasTraffic.getAsBoolean();
    int rounds = goesOn.getAsBoolean() ? workload.run(goesOn) : 0;
    LOG.info("warm-up: {} rounds in {} ms", rounds, passedMs.getAsLong());
    return hasTraffic.getAsBoolean() ? leftMs - passedMs.getAsLong() : 0;
  }

  /** Marks a health answer until the warm-up is over, or is first interrupted. */
  public ObjectNode addTo(ObjectNode health) {
    return over ? health : health.put("warming", true);
  }

  /** Ends the rehearsal, and gives it a moment to clear its files away. */
  @Override
  public void close() {
    closed.countDown();
    over = true;
    if (thread != null) {
      Interrupts.await(() -> thread.join(Duration.ofMillis(CLOSE_MS)));
    }
  }
}
