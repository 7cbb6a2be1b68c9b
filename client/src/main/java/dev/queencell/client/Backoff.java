package dev.queencell.client;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Exponential backoff between a consume loop's attempts, up to a maximum. Used by one thread. */
final class Backoff {
  /** How long temporary errors are retried, unless the caller gives a time. */
  static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final Logger LOG = LoggerFactory.getLogger(Backoff.class);
  private static final long FIRST_MS = 100;
  private static final long MAX_MS = 5_000;

  private final CountDownLatch stopped;
  private long waitMs = FIRST_MS;

  Backoff(CountDownLatch stopped) {
    this.stopped = stopped;
  }

  /** Waits, unless the loop is stopped meanwhile. */
  void await() {
    pause(stopped, waitMs);
    waitMs = Math.min(MAX_MS, waitMs * 2);
  }

  static void pause(CountDownLatch stopped, long waitMs) {
    try {
      var ignored = stopped.await(waitMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      LOG.debug("closed while backing off");
    }
  }

  void reset() {
    waitMs = FIRST_MS;
  }
}
