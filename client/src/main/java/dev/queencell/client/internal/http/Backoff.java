package dev.queencell.client.internal.http;

import dev.queencell.client.QueenException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/** The waits between attempts, in milliseconds. The first attempt is 1. */
public final class Backoff {
  /** How long temporary errors are retried, unless the caller gives a time. */
  public static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final double JITTER = 0.2;

  private Backoff() {}

  /** After a failed pop or ack of a worker. */
  public static long ofWorkerMs(int attempt) {
    return doubling(100, 5_000, attempt);
  }

  /** After a failed push or transaction. */
  public static long ofSendMs(int attempt, QueenException failure) {
    long mostMs = doubling(50, 1_600, attempt);
    return Refusals.retryAfterMs(failure)
        + ThreadLocalRandom.current().nextLong(mostMs / 2, mostMs);
  }

  /** After a 429 to any other call; {@code retryAfterSeconds} is -1 without that header. */
  public static long ofRateLimitMs(int attempt, int retryAfterSeconds) {
    double jitter = ThreadLocalRandom.current().nextDouble(1 - JITTER, 1 + JITTER);
    return retryAfterSeconds < 0
        ? doubling(500, 30_000, attempt)
        : (long) (retryAfterSeconds * 1000L * jitter);
  }

  private static long doubling(long firstMs, long mostMs, int attempt) {
    return Math.min(mostMs, firstMs << Math.min(attempt - 1, 10));
  }
}
