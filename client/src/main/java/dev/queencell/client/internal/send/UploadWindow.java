package dev.queencell.client.internal.send;

import java.util.concurrent.TimeUnit;

/**
 * Bounds the bytes of a producer's pushes in flight. On a slow line, parallel uploads would each
 * fall below the speed that the proxy demands, and none would be stored. So the window starts
 * small, grows while it is full and its pushes are quick, and starts over after a slow one. The
 * {@link Outbox}'s lock guards it.
 */
final class UploadWindow {
  private static final long FIRST_BYTES = 256 * 1024;
  private static final long QUICK_NANOS = TimeUnit.SECONDS.toNanos(2);

  private long windowBytes = FIRST_BYTES;
  private long inFlightBytes;

  /** Whether a further push must wait. */
  boolean isFull() {
    return inFlightBytes >= windowBytes;
  }

  void began(long bytes) {
    inFlightBytes += bytes;
  }

  void ended(long bytes, long tookNanos) {
    if (tookNanos > QUICK_NANOS) {
      windowBytes = FIRST_BYTES;
    } else if (isFull()) {
      windowBytes += bytes;
    }
    inFlightBytes -= bytes;
  }
}
