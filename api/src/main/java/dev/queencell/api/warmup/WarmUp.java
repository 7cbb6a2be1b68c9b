package dev.queencell.api.warmup;

import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Settings;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs a service's rehearsal once, beside the service. Clients are served meanwhile, and their own
 * traffic ends the rehearsal. A rehearsal that fails costs only speed. Thread-safe.
 */
public final class WarmUp implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);
  private static final int LIMIT_MS_MAX = 30_000;
  private static final long CLOSE_MS = 1_000;

  /** So many requests are traffic, and not only consumers that have come back to wait. */
  private static final int CLIENT_REQUESTS_MAX = 100;

  /** Sends {@link SampleTraffic} through a copy of the service that holds no tenant's data. */
  @FunctionalInterface
  public interface Rehearsal {
    /** Returns the number of rounds that it made. */
    int run(BooleanSupplier goesOn) throws Exception;
  }

  private final int limitMs;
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

  /** Starts the rehearsal on a thread of its own. */
  public void start(LongSupplier clientRequests, Rehearsal rehearsal) {
    if (!over) {
      thread =
          Thread.ofPlatform().daemon().name("warm-up").start(() -> run(clientRequests, rehearsal));
    }
  }

  private void run(LongSupplier clientRequests, Rehearsal rehearsal) {
    long startNanos = System.nanoTime();
    LongSupplier passedMs = () -> (System.nanoTime() - startNanos) / 1_000_000;
    BooleanSupplier goesOn =
        () ->
            !over
                && passedMs.getAsLong() < limitMs
                && clientRequests.getAsLong() < CLIENT_REQUESTS_MAX;
    try {
      int rounds = goesOn.getAsBoolean() ? rehearsal.run(goesOn) : 0;
      LOG.info("warm-up: {} rounds in {} ms", rounds, passedMs.getAsLong());
    } catch (Exception e) {
      LOG.warn(
          "no warm-up, so the first requests will be slow: {} {}",
          e.toString(),
          List.of(e.getSuppressed()));
    } finally {
      over = true;
    }
  }

  /** Marks a health answer until the warm-up is over. */
  public ObjectNode addTo(ObjectNode health) {
    return over ? health : health.put("warming", true);
  }

  /** Ends the rehearsal, and gives it a moment to clear its files away. */
  @Override
  public void close() {
    over = true;
    if (thread != null) {
      Interrupts.await(() -> thread.join(Duration.ofMillis(CLOSE_MS)));
    }
  }
}
